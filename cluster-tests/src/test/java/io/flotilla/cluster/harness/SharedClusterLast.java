package io.flotilla.cluster.harness;

import java.util.Comparator;
import org.junit.jupiter.api.ClassDescriptor;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.ClassOrdererContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Runs the classes that use {@link TestCluster#shared} after all others. That cluster lives until
 * the last test, and would take processor time from the nodes of other tests. Named in {@code
 * pom.xml}. Stateless.
 */
public final class SharedClusterLast implements ClassOrderer {

  @Override
  public void orderClasses(ClassOrdererContext context) {
    context.getClassDescriptors().sort(Comparator.comparing(SharedClusterLast::shares));
  }

  private static boolean shares(ClassDescriptor test) {
    return AnnotationSupport.findAnnotatedFieldValues(test.getTestClass(), RegisterExtension.class)
        .contains(TestCluster.shared());
  }
}
