package io.flotilla.node.bucket;

import io.flotilla.node.config.BackupConfig;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;

/** Says why a request to S3 failed, and what an operator can do. Never quotes credentials. */
final class S3Faults {

  static final String PERMISSIONS =
      "a backup needs s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject, and a restore"
          + " the first two";

  private static final int QUOTE_LENGTH_MAX = 300;

  /** The SDK reports the failures of all sources of credentials in one text. */
  private static final Pattern WEB_IDENTITY =
      Pattern.compile(
          "(?s)WebIdentityTokenFileCredentialsProvider\\(\\): (?!Either the environment)(.*?),"
              + " ProfileCredentialsProvider");

  private S3Faults() {}

  static String explain(Throwable failure, BackupConfig config) {
    String service = config.endpoint().isEmpty() ? "AWS S3" : config.endpoint();
    if (failure instanceof AwsServiceException refusal) {
      return service + " answered " + refusal(refusal);
    }
    String message = String.valueOf(failure.getMessage());
    if (message.contains("Unable to load credentials")) {
      Matcher identity = WEB_IDENTITY.matcher(message);
      return identity.find()
          ? "the node's web identity gave no credentials: " + quote(identity.group(1))
          : "the node has no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in its"
              + " environment, or give it a role";
    }
    if (message.contains("Unable to load region")) {
      return "the region is unknown; set backup.s3.region, or backup.s3.endpoint if it is not AWS";
    }
    Throwable cause = failure;
    while (cause.getCause() != null && !(cause instanceof SSLException)) {
      cause = cause.getCause();
    }
    if (failure instanceof TimeoutException
        || failure instanceof ApiCallTimeoutException
        || cause instanceof SocketTimeoutException) {
      return "%s did not answer in time; check the network, or raise backup.s3.timeout from %d s"
          .formatted(service, config.timeout().toSeconds());
    }
    String what = quote(Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
    if (cause instanceof UnknownHostException) {
      return "the host " + what + " is unknown; check backup.s3.endpoint and backup.s3.region";
    }
    return "the request to %s failed: %s%s"
        .formatted(
            service,
            what,
            what.contains("PKIX")
                ? "; for a private CA, add -Djavax.net.ssl.trustStore=FILE to FLOTILLA_JAVA_OPTS"
                : "");
  }

  private static String refusal(AwsServiceException e) {
    AwsErrorDetails details = e.awsErrorDetails();
    if (details == null) {
      return Integer.toString(e.statusCode());
    }
    // The JDK drops the body of the answer if an upload is refused before it is sent.
    String code = Objects.requireNonNullElse(details.errorCode(), "");
    String text = Objects.requireNonNullElse(details.errorMessage(), "");
    String region = details.sdkHttpResponse().firstMatchingHeader("x-amz-bucket-region").orElse("");
    return quote((e.statusCode() + " " + code + " " + text).strip().replaceFirst("\\.$", ""))
        + advice(e.statusCode(), code, quote(region));
  }

  private static String advice(int status, String code, String region) {
    if (code.equals("RequestTimeTooSkewed")) {
      return "; correct the node's clock";
    }
    if (status == 301 || code.equals("AuthorizationHeaderMalformed")) {
      return "; set backup.s3.region to " + (region.isEmpty() ? "the bucket's region" : region);
    }
    return switch (status) {
      case 401, 403 -> "; check the node's credentials: " + PERMISSIONS;
      case 404 -> "; create the bucket, or correct its name or backup.s3.endpoint";
      default -> "";
    };
  }

  /** Text from another machine has no limit of its own. */
  static String quote(String text) {
    return text.length() <= QUOTE_LENGTH_MAX ? text : text.substring(0, QUOTE_LENGTH_MAX) + "...";
  }
}
