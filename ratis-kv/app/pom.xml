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

  <artifactId>ringkv-app</artifactId>

  <name>RingKV application</name>
  <description>The commands that start a process, and the assembly of the distribution.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <notices.file>${project.build.directory}/THIRD-PARTY-NOTICES</notices.file>
    <notices.groups>all</notices.groups>
    <notices.phase>prepare-package</notices.phase>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-lab</artifactId>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-load</artifactId>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-manager</artifactId>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-mirror</artifactId>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-server</artifactId>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-testing</artifactId>
    </dependency>
    <!-- BoringSSL, whose speed does not depend on the C2 compiler. -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-boringssl-static</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>runtime</scope>
    </dependency>

    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-protocol</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <resource>
        <directory>src/main/filtered-resources</directory>
        <filtering>true</filtering>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>read-commit</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>initialize</phase>
            <configuration>
              <exportAntProperties>true</exportAntProperties>
              <target>
                <!-- Runs git only if this tree has a .git of its own: a directory, or a file in a worktree. -->
                <apply executable="git" type="both" outputproperty="git.head" resultproperty="git.result" failifexecutionfails="false">
                  <arg value="--git-dir" />
                  <srcfile />
                  <arg line="rev-parse --short=7 HEAD" />
                  <fileset dir="${ringkv.root}" includes=".git" defaultexcludes="false" />
                </apply>
                <condition property="ringkv.commit" value="${git.head}" else="unknown">
                  <equals arg1="${git.result}" arg2="0" />
                </condition>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <configuration>
          <appendAssemblyId>false</appendAssemblyId>
          <attach>false</attach>
          <finalName>${distribution.name}</finalName>
          <outputDirectory>${ringkv.root}/target</outputDirectory>
          <tarLongFileMode>posix</tarLongFileMode>
        </configuration>
        <executions>
          <execution>
            <id>unpacked-distribution</id>
            <goals>
              <goal>single</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <descriptors>
                <descriptor>src/assembly/directory.xml</descriptor>
              </descriptors>
            </configuration>
          </execution>
          <execution>
            <id>distribution-archive</id>
            <goals>
              <goal>single</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <descriptors>
                <descriptor>src/assembly/archive.xml</descriptor>
              </descriptors>
              <skipAssembly>${distribution.archive.skip}</skipAssembly>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <!-- A library of an earlier build would otherwise stay on the class path. -->
          <execution>
            <id>drop-old-distribution</id>
            <goals>
              <goal>clean</goal>
            </goals>
            <phase>prepare-package</phase>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${ringkv.root}/target/${distribution.name}</directory>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
