<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.sluice</groupId>
    <artifactId>sluice-kafka-3.9</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../kafka-3.9/pom.xml</relativePath>
  </parent>

  <artifactId>sluice-kafka-3.6</artifactId>
  <packaging>pom</packaging>
  <description>Copies the Kafka 3.6 jars to target/kafka for the acceptance tests.</description>

  <properties>
    <kafka.version>3.6.2</kafka.version>
    <jackson.version>2.13.5</jackson.version>
  </properties>
</project>
