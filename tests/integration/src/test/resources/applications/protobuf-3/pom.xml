<project>
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>example</groupId>
    <artifactId>applications</artifactId>
    <version>1</version>
  </parent>
  <artifactId>protobuf-3</artifactId>
  <description>An application with protobuf 3.25.</description>

  <dependencies>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-client-shaded</artifactId>
      <version>${ringkv.version}</version>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <version>3.25.1</version>
    </dependency>
  </dependencies>
</project>
