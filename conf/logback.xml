<!-- Logging of the processes `server` and `manager`: to standard error. RINGKV_LOG_LEVEL sets the level. -->
<configuration scan="true" scanPeriod="30 seconds">
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX, UTC} %-5level [%thread] %logger{0} %msg%n</pattern>
    </encoder>
  </appender>

  <!-- Ratis logs a stack trace with every message, including routine ones for requests that arrive at startup before
       a group is open. This appender prints only the first line of the exception. -->
  <appender name="ratis" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX, UTC} %-5level [%thread] %logger{0} %.-300msg %replace(%ex{short}){'[\r\n][\s\S]*', ''}%nopex%n</pattern>
    </encoder>
  </appender>

  <!-- The reader of standard error may stall, for example a log collector whose disk is full. Threads that serve
       requests must not block on it, so logging is asynchronous and lines are dropped when a queue is full. -->
  <shutdownHook class="ch.qos.logback.core.hook.DefaultShutdownHook" />
  <appender name="console-queue" class="ch.qos.logback.classic.AsyncAppender">
    <queueSize>1024</queueSize>
    <discardingThreshold>0</discardingThreshold>
    <neverBlock>true</neverBlock>
    <appender-ref ref="console" />
  </appender>
  <appender name="ratis-queue" class="ch.qos.logback.classic.AsyncAppender">
    <queueSize>1024</queueSize>
    <discardingThreshold>0</discardingThreshold>
    <neverBlock>true</neverBlock>
    <appender-ref ref="ratis" />
  </appender>

  <!-- Ratis logs every step of every shard; RingKV itself logs what an operator needs to know. -->
  <logger name="org.apache.ratis" level="${RINGKV_RATIS_LOG_LEVEL:-ERROR}" additivity="false">
    <appender-ref ref="ratis-queue" />
  </logger>
  <logger name="io.grpc" level="WARN" />
  <logger name="io.netty" level="WARN" />

  <root level="${RINGKV_LOG_LEVEL:-INFO}">
    <appender-ref ref="console-queue" />
  </root>
</configuration>
