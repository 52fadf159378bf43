<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>applications</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <description>Applications of the client, built and run by ApplicationsIT. They differ only in their dependencies.</description>

  <modules>
    <module>spring-boot</module>
    <module>old-netty</module>
    <module>protobuf-3</module>
    <module>protobuf-4</module>
    <module>grpc</module>
    <module>mixed</module>
    <module>shaded</module>
    <module>test-kit</module>
    <module>junit-6</module>
    <module>openapi</module>
    <module>jetcd</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>2.0.20</version>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>../src</sourceDirectory>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <configuration>
          <outputFile>${project.build.directory}/class-path</outputFile>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
