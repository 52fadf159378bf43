package io.ringkv.lab.nemesis;

import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.DrainServer;
import io.ringkv.rpc.MaintainServer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Moves the leaders or all replicas off a server, and cancels the maintenance or drain shortly afterwards. */
final class DrainAndUndrain implements FaultAction {
    private static final Duration MAINTENANCE = Duration.ofMinutes(5);

    private final Members members;
    private final String server;
    private final boolean leadersOnly;

    DrainAndUndrain(Members members, String server, boolean leadersOnly) {
        this.members = members;
        this.server = server;
        this.leadersOnly = leadersOnly;
    }

    @Override
    public List<String> words() {
        return List.of(leadersOnly ? "leaders" : "shards", "off", server);
    }

    @Override
    public void inflict() throws IOException, InterruptedException {
        change(true);
    }

    @Override
    public void undo() throws IOException, InterruptedException {
        change(false);
    }

    private void change(boolean on) throws IOException, InterruptedException {
        ChangeRequest.Builder request = ChangeRequest.newBuilder();
        if (leadersOnly) {
            request.setMaintainServer(MaintainServer.newBuilder()
                    .setServer(server)
                    .setMillis(on ? MAINTENANCE.toMillis() : 0)
                    .setForce(true));
        } else {
            request.setDrainServer(DrainServer.newBuilder().setServer(server).setOn(on));
        }
        members.change(request.build());
    }
}
