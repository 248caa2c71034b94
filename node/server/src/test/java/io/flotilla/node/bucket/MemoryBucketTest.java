package io.flotilla.node.bucket;

/** The simulation's bucket behaves like the real ones. */
class MemoryBucketTest extends BucketContract {

  private final Bucket bucket = new FaultyBucket(new MemoryBucket());

  @Override
  Bucket bucket() {
    return bucket;
  }
}
