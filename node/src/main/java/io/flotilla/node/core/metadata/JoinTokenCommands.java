package io.flotilla.node.core.metadata;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.ClaimJoinToken;
import io.flotilla.proto.state.v1.JoinTokenState;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;

/**
 * Applies commands for join tokens. Each token is valid for one node, until it expires. Confined to
 * the apply thread.
 */
record JoinTokenCommands(MetadataState state) {

  void add(JoinTokenState token, long nowMs, WriteBatch batch) {
    List<JoinTokenState> tokens = valid(nowMs);
    if (tokens.stream().anyMatch(each -> each.getName().equals(token.getName()))) {
      return; // Already applied.
    }
    if (tokens.size() >= MetadataLimits.JOIN_TOKENS_MAX) {
      throw FlotillaException.invalid(
          "there are "
              + tokens.size()
              + " join tokens already, used or not: wait until one expires");
    }
    tokens.add(token);
    put(tokens, batch);
  }

  void claim(ClaimJoinToken claim, long nowMs, WriteBatch batch) {
    List<JoinTokenState> tokens = valid(nowMs);
    JoinTokenState token =
        tokens.stream()
            .filter(each -> each.getName().equals(claim.getName()))
            .findFirst()
            .orElseThrow(() -> refusal("the join token has expired"));
    if (token.getClaimHash().isEmpty()) {
      tokens.set(
          tokens.indexOf(token), token.toBuilder().setClaimHash(claim.getClaimHash()).build());
      put(tokens, batch);
    } else if (!token.getClaimHash().equals(claim.getClaimHash())) {
      throw refusal("the join token was used by another node");
    }
  }

  private List<JoinTokenState> valid(long nowMs) {
    List<JoinTokenState> tokens = new ArrayList<>(state.counters().getJoinTokensList());
    tokens.removeIf(token -> token.getExpiresUnixMs() <= nowMs);
    return tokens;
  }

  private void put(List<JoinTokenState> tokens, WriteBatch batch) {
    state.setCounters(
        state.counters().toBuilder().clearJoinTokens().addAllJoinTokens(tokens).build(), batch);
    state.raiseRevision(batch);
  }

  private static FlotillaException refusal(String why) {
    return new FlotillaException(ErrorReason.ERROR_REASON_UNAUTHENTICATED, why);
  }
}
