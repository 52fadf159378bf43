<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.ringkv</groupId>
    <artifactId>ringkv-parent</artifactId>
    <version>0.8.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>ringkv-simulation</artifactId>

  <name>RingKV simulation</name>
  <description>Runs the manager's logic and the servers' rules together in virtual time. Not published.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
    <test.unit.jitLevel>4</test.unit.jitLevel>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-protocol</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-manager</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-manager</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-mirror</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-server</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-shard</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-store</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
