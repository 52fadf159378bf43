package io.ringkv.server.frontend;

/**
 * How many heartbeat intervals a client may take, before it is cut off, to say something, to complete what it has begun to
 * say, and to take what it was told. Usually all the same; the last two are short while such clients hold all the memory
 * there is for that.
 */
record StreamTimeouts(int silentTicks, int arrivingTicks, int stuckTicks) {
    /** One interval may have begun a moment ago, so a client has at least the time of one. */
    private static final int SHORT_TICKS = 1;

    /**
     * The patience of the next interval.
     *
     * @param arrivingBytes beginnings of messages, of all clients together
     * @param context limits, and what results take
     */
    static StreamTimeouts of(long arrivingBytes, FrontendContext context) {
        FrontendSettings settings = context.settings();
        int usual = Math.max(SHORT_TICKS, settings.silenceMillis() / settings.heartbeatMillis());
        boolean arrivingFull = arrivingBytes >= settings.requestBytesMax();
        boolean resultsFull =
                context.resultBytes().used() >= context.resultBytes().limit();
        return new StreamTimeouts(usual, arrivingFull ? SHORT_TICKS : usual, resultsFull ? SHORT_TICKS : usual);
    }
}
