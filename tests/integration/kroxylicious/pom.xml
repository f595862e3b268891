<?xml version="1.0" encoding="UTF-8"?>
<!-- Not a module of the build. KroxyliciousGuideIT uses this POM to download Kroxylicious to a separate class path. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.sluice.tests</groupId>
  <artifactId>sluice-kroxylicious-peer</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <dependencies>
    <!-- The latest version whose runtime is on Maven Central. -->
    <dependency>
      <groupId>io.kroxylicious</groupId>
      <artifactId>kroxylicious-runtime</artifactId>
      <version>0.12.0</version>
    </dependency>
  </dependencies>
</project>
