<?xml version="1.0" encoding="UTF-8"?>
<!-- Included by logback.xml when audit.file is set. -->
<included>
  <appender name="AUDIT" class="io.quorate.node.lifecycle.AuditFileAppender">
    <file>${quorate.audit.file}</file>
    <encoder>
      <charset>UTF-8</charset>
      <pattern>%msg%n</pattern>
    </encoder>
  </appender>
  <logger name="audit" additivity="false" level="info">
    <appender-ref ref="AUDIT"/>
  </logger>
</included>
