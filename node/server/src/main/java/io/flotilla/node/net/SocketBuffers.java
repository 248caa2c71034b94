package io.flotilla.node.net;

import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;

/**
 * The allocator of direct memory for all connections that carry clients' calls.
 *
 * <p>By default, each event loop caches hundreds of released buffers. After a burst they are spread
 * over all blocks of the pool. Those blocks are then never freed, and have no space for a large
 * buffer. So direct memory can run out while the connections hold almost none. This allocator has
 * no such caches.
 */
public final class SocketBuffers {

  private static final int PAGE_BYTES = 8 << 10;

  /** A block has 2^8 pages, or 2 MiB, as in gRPC's own allocator. */
  private static final int BLOCK_ORDER = 8;

  public static final ByteBufAllocator ALLOCATOR =
      new PooledByteBufAllocator(
          /* preferDirect= */ true,
          PooledByteBufAllocator.defaultNumHeapArena(),
          PooledByteBufAllocator.defaultNumDirectArena(),
          PAGE_BYTES,
          BLOCK_ORDER,
          /* smallCacheSize= */ 0,
          /* normalCacheSize= */ 0,
          /* useCacheForAllThreads= */ false);

  private SocketBuffers() {}
}
