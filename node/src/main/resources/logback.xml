<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <filter class="io.flotilla.launcher.RatisLogFilter"/>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Each push to an unreachable collector fails. Log only the cause, without forty lines of stack trace.
       Micrometer logs the collector's URL, so its user info and query are hidden. -->
  <appender name="brief" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{0} %replace(%msg %replace(%ex{0}){'\s+', ' '}){'(?&lt;=://)[^/@ ]*(?=@)|(?&lt;=\?)[^ ]+', '***'}%nopex%n</pattern>
    </encoder>
  </appender>
  <logger name="io.micrometer" additivity="false"><appender-ref ref="brief"/></logger>
  <logger name="org.apache.ratis" level="${FLOTILLA_LOG_RAFT:-WARN}"/>
  <!-- Logs the same message for every Raft group every second while a peer is unreachable. -->
  <logger name="org.apache.ratis.grpc.server" level="${FLOTILLA_LOG_RAFT:-ERROR}"/>
  <logger name="io.grpc" level="WARN"/>
  <!-- At DEBUG, the AWS SDK logs signed requests with their session token. -->
  <logger name="software.amazon.awssdk" level="WARN"/>
  <!-- FLOTILLA_LOG must not turn the audit log off. -->
  <logger name="flotilla.audit" level="INFO"/>
  <root level="${FLOTILLA_LOG:-INFO}">
    <appender-ref ref="out"/>
  </root>
</configuration>
