<?xml version="1.0" encoding="UTF-8"?>
<!-- No module of the build: only says what tools/bench/run fetches of a peer, so that none of it is on our class path. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.sluice.peers</groupId>
  <artifactId>kroxylicious</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <dependencies>
    <!-- The newest whose runtime is on Maven Central. -->
    <dependency>
      <groupId>io.kroxylicious</groupId>
      <artifactId>kroxylicious-runtime</artifactId>
      <version>0.12.0</version>
    </dependency>
  </dependencies>
</project>
