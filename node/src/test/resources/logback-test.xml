<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Tests stop and isolate servers on purpose, so Ratis' errors are expected. -->
  <logger name="org.apache.ratis" level="OFF"/>
  <root level="${FLOTILLA_LOG:-ERROR}">
    <appender-ref ref="out"/>
  </root>
</configuration>
