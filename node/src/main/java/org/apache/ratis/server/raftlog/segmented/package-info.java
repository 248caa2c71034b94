/** Replaces one Ratis class: BufferedWriteChannel, which writes the log files. */
package org.apache.ratis.server.raftlog.segmented;
