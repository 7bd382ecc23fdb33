<?xml version="1.0" encoding="UTF-8"?>
<!-- Included by logback.xml when audit.file is set. -->
<included>
  <appender name="AUDIT" class="io.quorate.node.lifecycle.FollowingFileAppender">
    <file>${quorate.audit.file}</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy">
      <fileNamePattern>${quorate.audit.file}.%d{yyyy-MM-dd}.%i</fileNamePattern>
      <maxFileSize>100MB</maxFileSize>
      <maxHistory>90</maxHistory>
      <totalSizeCap>1GB</totalSizeCap>
    </rollingPolicy>
    <encoder>
      <charset>UTF-8</charset>
      <pattern>%msg%n</pattern>
    </encoder>
  </appender>
  <logger name="audit" additivity="false" level="info">
    <appender-ref ref="AUDIT"/>
  </logger>
</included>
