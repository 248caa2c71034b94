package io.flotilla.cli.backup;

import java.nio.file.Path;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Makes a relative folder absolute, because the nodes have other working folders. */
final class UrlConverter implements ITypeConverter<String> {

  static final String FORMS = "s3://BUCKET/PREFIX, or a folder that all nodes share.";

  @Override
  public String convert(String text) {
    if (text.isBlank()) { // An unset shell variable must not select another backup.
      throw new TypeConversionException("it is empty; give " + FORMS);
    }
    // The nodes reject a mistyped URL such as s3:/acme. It must not become a folder.
    return text.matches("[A-Za-z][A-Za-z0-9+.-]*:.*")
        ? text
        : Path.of(text).toAbsolutePath().normalize().toString();
  }
}
