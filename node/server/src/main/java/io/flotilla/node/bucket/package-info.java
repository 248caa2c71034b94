/** Object storage for the backup: a folder, or S3. Start with {@code Bucket}. Layer 0. */
@NullMarked
package io.flotilla.node.bucket;

import org.jspecify.annotations.NullMarked;
