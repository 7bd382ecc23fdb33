<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0}: %msg%n%nopex</pattern>
    </encoder>
  </appender>
  <!-- The Java client warns of every connection that a killed node takes along. -->
  <!-- Spring's listener containers tell at level ERROR of each exception of a listener. -->
  <logger name="org.springframework.amqp" level="OFF"/>
  <root level="ERROR">
    <appender-ref ref="console"/>
  </root>
</configuration>
