<project>
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>example</groupId>
    <artifactId>applications</artifactId>
    <version>1</version>
  </parent>
  <artifactId>protobuf-4</artifactId>
  <description>An application with a protobuf 4 that is older than RingKV's.</description>

  <dependencies>
    <dependency>
      <groupId>io.ringkv</groupId>
      <artifactId>ringkv-client-shaded</artifactId>
      <version>${ringkv.version}</version>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <version>4.32.1</version>
    </dependency>
  </dependencies>
</project>
