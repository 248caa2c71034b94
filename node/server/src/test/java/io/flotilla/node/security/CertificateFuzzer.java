package io.flotilla.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ca.ClusterFile;
import io.flotilla.certs.NodeTrust;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A target of FuzzTest. No certificate that TLS can deliver makes the checks throw, or is a node.
 */
public final class CertificateFuzzer {

  private static final NodeTrust TRUST =
      ClusterFile.create(Instant.parse("2026-01-01T00:00:00Z")).trust();

  private CertificateFuzzer() {}

  public static List<byte[]> seeds() throws Exception {
    KeyPair keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
    X500Principal name = new X500Principal("CN=anna+UID=7,O=example");
    GeneralName[] names = {
      new GeneralName(GeneralName.dNSName, NodeTrust.NODE),
      new GeneralName(GeneralName.uniformResourceIdentifier, "spiffe://example/anna")
    };
    return List.of(
        new JcaX509v3CertificateBuilder(
                name,
                BigInteger.ONE,
                Date.from(Instant.EPOCH),
                Date.from(Instant.now().plusSeconds(86_400)),
                name,
                keys.getPublic())
            .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names))
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate()))
            .getEncoded());
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    X509Certificate certificate;
    try {
      certificate =
          (X509Certificate)
              CertificateFactory.getInstance("X.509")
                  .generateCertificate(new ByteArrayInputStream(input));
    } catch (CertificateException | RuntimeException failsTheHandshake) {
      return;
    }
    X509Certificate[] chain = {certificate};
    assertThat(TRUST.isNode(chain)).isFalse();
    assertThatThrownBy(() -> TRUST.checkClientTrusted(chain, "UNKNOWN"))
        .isInstanceOf(CertificateException.class);
    assertThat(PeerCertificate.name(certificate)).isNotNull();
  }
}
