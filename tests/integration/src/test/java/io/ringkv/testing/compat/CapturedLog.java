package io.ringkv.testing.compat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/** Collects what the servers in this JVM log at the level INFO and above, until it is closed. */
public final class CapturedLog extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.ringkv");
    private final Level formerLevel = logger.getLevel();
    private final Queue<String> lines = new ConcurrentLinkedQueue<>();

    public CapturedLog() {
        start();
        logger.addAppender(this);
        logger.setLevel(Level.INFO);
    }

    @Override
    protected void append(ILoggingEvent event) {
        lines.add(event.getFormattedMessage());
    }

    public List<String> matching(String regex) {
        return lines.stream().filter(Pattern.compile(regex).asPredicate()).toList();
    }

    @Override
    public void close() {
        logger.setLevel(formerLevel);
        logger.detachAppender(this);
    }
}
