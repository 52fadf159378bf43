<project>
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>example</groupId>
    <artifactId>applications</artifactId>
    <version>1</version>
  </parent>
  <artifactId>test-kit</artifactId>
  <description>The test kit beside the shaded client and Spring Boot.</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>3.5.7</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-testing</artifactId>
      <version>${ringkv.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-client-shaded</artifactId>
      <version>${ringkv.version}</version>
    </dependency>
  </dependencies>
</project>
