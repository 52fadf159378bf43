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

  <artifactId>ringkv-integration-tests</artifactId>

  <name>RingKV integration tests</name>
  <description>Tests of whole clusters, processes, scripts, docs, compatibility and architecture. Not published.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
    <!-- These tests start whole clusters, which keep the cores busy. At most 4: see ClusterPorts. -->
    <test.integration.processes>3</test.integration.processes>
    <!-- For the unit tests. This module comes last, so no other one uses the second core. -->
    <forkCount>2</forkCount>
    <!-- These read every class of the product, so they run with the integration tests. -->
    <test.wholeProduct>ArchitectureTest,PublicApiTest</test.wholeProduct>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-app</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-client</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-protocol</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.github.siom79.japicmp</groupId>
      <artifactId>japicmp</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.lettuce</groupId>
      <artifactId>lettuce-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>redis.clients</groupId>
      <artifactId>jedis</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.data</groupId>
      <artifactId>spring-data-redis</artifactId>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>commons-logging</groupId>
          <artifactId>commons-logging</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>jcl-over-slf4j</artifactId>
      <version>${slf4j.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <excludes>
            <exclude>${test.wholeProduct}</exclude>
          </excludes>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <includes>
            <include>**/*IT.java</include>
            <include>${test.wholeProduct}</include>
          </includes>
          <environmentVariables>
            <!-- Scripts that tests start run what this build built, and build nothing themselves. -->
            <RINGKV_HOME>${ringkv.root}/target/${distribution.name}</RINGKV_HOME>
          </environmentVariables>
          <systemPropertyVariables>
            <maven.command>${maven.home}/bin/mvn</maven.command>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Two JVMs run the system tests. Those tagged "exclusive", like the long tests, have the machine to themselves. -->
    <profile>
      <id>system</id>
      <activation>
        <property>
          <name>system</name>
        </property>
      </activation>
      <properties>
        <test.excludedTags>soak,exclusive</test.excludedTags>
        <test.integration.processes>2</test.integration.processes>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <executions>
              <execution>
                <id>exclusive</id>
                <goals>
                  <goal>integration-test</goal>
                </goals>
                <configuration>
                  <excludedGroups>soak</excludedGroups>
                  <forkCount>1</forkCount>
                  <groups>exclusive</groups>
                  <includes>
                    <include>*IT.java</include>
                  </includes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>soak</id>
      <activation>
        <property>
          <name>soak</name>
        </property>
      </activation>
      <properties>
        <test.integration.processes>1</test.integration.processes>
      </properties>
    </profile>
  </profiles>
</project>
