<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.ringkv</groupId>
    <artifactId>ringkv-parent</artifactId>
    <version>0.6.0-SNAPSHOT</version>
  </parent>

  <artifactId>ringkv-manager</artifactId>

  <name>RingKV shard manager</name>
  <description>The shard manager: ring, placement, liveness and operations, replicated by Raft.</description>

  <properties>
    <test.unit.jitLevel>4</test.unit.jitLevel>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-process</artifactId>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-runtime</artifactId>
    </dependency>

    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-client</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-runtime</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <!-- Test support classes for other modules. Built even without tests, because Maven resolves it in any case. -->
          <execution>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <skip>false</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
