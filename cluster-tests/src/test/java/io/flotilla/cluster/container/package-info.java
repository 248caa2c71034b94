/** Tests the image that docker/build.sh builds, as a cluster of containers. */
@NullMarked
package io.flotilla.cluster.container;

import org.jspecify.annotations.NullMarked;
