/** Patches of the Raft leader that need package access. */
package org.apache.ratis.server.impl;
