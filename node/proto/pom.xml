<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
  xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.flotilla</groupId>
    <artifactId>flotilla-parent</artifactId>
    <version>0.3.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>flotilla-node-proto</artifactId>
  <name>Flotilla node: internal protocol</name>
  <description>The generated messages that nodes store and send to each other.</description>

  <properties>
    <module.name>io.flotilla.node.proto</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.flotilla</groupId>
      <artifactId>flotilla-proto</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <sourceDirectories>
            <sourceDirectory>${project.basedir}/../../proto/src/main/proto</sourceDirectory>
          </sourceDirectories>
          <includes>
            <include>flotilla/internal/v1/*.proto</include>
            <include>flotilla/state/v1/*.proto</include>
          </includes>
          <!-- The imported files are in the source directory. -->
          <ignoreProjectDependencies>true</ignoreProjectDependencies>
          <importDependencies>
            <importDependency>
              <groupId>com.google.protobuf</groupId>
              <artifactId>protobuf-java</artifactId>
              <version>${protobuf.version}</version>
            </importDependency>
          </importDependencies>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>generate</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <!-- The Eclipse compiler needs a third of javac's time for the 300,000 generated lines. -->
        <configuration>
          <compilerId>eclipse</compilerId>
          <!-- Generated code is not linted. -->
          <showWarnings>false</showWarnings>
          <!-- The oldest protobuf, as in the module proto, which fetches it. flotilla-testing runs this code on an application's. -->
          <compilerArgs combine.self="override">
            <arg>-classpath</arg>
            <arg>${project.basedir}/../../proto/target/protobuf-java-${protobuf.oldest}.jar</arg>
          </compilerArgs>
          <annotationProcessorPaths combine.self="override"/>
          <proc>none</proc>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
