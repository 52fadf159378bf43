<?xml version="1.0" encoding="UTF-8"?>
<component xmlns="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0"
           xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
           xsi:schemaLocation="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0 http://maven.apache.org/xsd/assembly-component-2.2.0.xsd">
  <fileSets>
    <fileSet>
      <directory>${maven.multiModuleProjectDirectory}</directory>
      <outputDirectory>.</outputDirectory>
      <includes>
        <include>LICENSE</include>
        <include>README.md</include>
        <include>CONTRIBUTING.md</include>
      </includes>
    </fileSet>
    <fileSet>
      <!-- Only the profile "release" generates it. -->
      <directory>${project.build.directory}</directory>
      <outputDirectory>.</outputDirectory>
      <includes>
        <include>THIRD-PARTY-NOTICES</include>
      </includes>
    </fileSet>
    <fileSet>
      <directory>${maven.multiModuleProjectDirectory}/docs</directory>
      <outputDirectory>docs</outputDirectory>
    </fileSet>
    <fileSet>
      <!-- Where the pages look for it. -->
      <directory>${maven.multiModuleProjectDirectory}/client/protocol/src/main/proto</directory>
      <outputDirectory>client/protocol/src/main/proto</outputDirectory>
    </fileSet>
    <fileSet>
      <directory>${maven.multiModuleProjectDirectory}/conf</directory>
      <outputDirectory>conf</outputDirectory>
    </fileSet>
    <fileSet>
      <directory>${maven.multiModuleProjectDirectory}/scripts</directory>
      <outputDirectory>bin</outputDirectory>
      <includes>
        <include>cluster</include>
        <include>ringkv</include>
        <include>sample-data</include>
      </includes>
      <fileMode>0755</fileMode>
    </fileSet>
    <fileSet>
      <directory>${maven.multiModuleProjectDirectory}/scripts/faults</directory>
      <outputDirectory>bin/faults</outputDirectory>
      <excludes>
        <!-- It builds the image, which needs the source tree. -->
        <exclude>helm-chart</exclude>
      </excludes>
      <fileMode>0755</fileMode>
    </fileSet>
    <fileSet>
      <directory>${maven.multiModuleProjectDirectory}/scripts/lib</directory>
      <outputDirectory>bin/lib</outputDirectory>
      <excludes>
        <exclude>bench-store.sh</exclude>
        <exclude>image.sh</exclude>
        <exclude>pods.sh</exclude>
      </excludes>
    </fileSet>
  </fileSets>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <!-- Users of the test kit bring their own test framework, and annotations are needed only to compile. -->
      <excludes>
        <exclude>com.google.android:annotations</exclude>
        <exclude>io.ringkv:ringkv-lab</exclude>
        <exclude>org.apiguardian:*</exclude>
        <exclude>org.bouncycastle:*</exclude>
        <exclude>org.jetbrains:annotations</exclude>
        <exclude>org.junit.*:*</exclude>
        <exclude>org.opentest4j:*</exclude>
      </excludes>
    </dependencySet>
    <dependencySet>
      <!-- Large signed jars, which would slow the start of every command. -->
      <outputDirectory>lib/tls</outputDirectory>
      <useProjectArtifact>false</useProjectArtifact>
      <includes>
        <include>org.bouncycastle:*</include>
      </includes>
    </dependencySet>
    <dependencySet>
      <!-- The lab has deliberate defects, which must not be on a server's class path. -->
      <outputDirectory>lib/lab</outputDirectory>
      <useProjectArtifact>false</useProjectArtifact>
      <includes>
        <include>io.ringkv:ringkv-lab</include>
      </includes>
    </dependencySet>
  </dependencySets>
</component>
