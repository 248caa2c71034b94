/** Tests consumer groups whose members and nodes fail and return. One class per kind of failure. */
@NullMarked
package io.flotilla.cluster.group;

import org.jspecify.annotations.NullMarked;
