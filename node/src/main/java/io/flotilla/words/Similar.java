package io.flotilla.words;

import java.util.Collection;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** Finds the nearest name to a misspelled one. Stateless. */
public final class Similar {

  /** One letter in so many may be wrong, and no more than a few. */
  private static final int LETTERS_A_MISTAKE = 3;

  private static final int MISTAKES_MAX = 3;

  /** Letters that one slip changes: two of them change places. */
  private static final int SLIP = 2;

  private Similar() {}

  /** The name that differs least by a slip or two; null when all are written quite otherwise. */
  public static @Nullable String to(String written, Collection<String> names) {
    int most = Math.min(MISTAKES_MAX, written.length() / LETTERS_A_MISTAKE);
    return names.stream()
        .filter(name -> Math.abs(name.length() - written.length()) <= most)
        .filter(name -> distance(name, written) <= most)
        .min(Comparator.comparingInt(name -> distance(name, written)))
        .orElse(null);
  }

  /** The name that differs least, however much that is; empty: there are none. */
  public static String nearest(String written, Collection<String> names) {
    return names.stream().min(Comparator.comparingInt(name -> distance(name, written))).orElse("");
  }

  /** What was written is no name of its own, but this one with a slip. */
  public static boolean isSlip(String written, String name) {
    return Math.abs(written.length() - name.length()) <= SLIP && distance(written, name) <= SLIP;
  }

  /** Levenshtein's: letters to add, leave out or replace. */
  private static int distance(String a, String b) {
    int same = 0; // What both begin with costs nothing, also no time.
    int shorter = Math.min(a.length(), b.length());
    while (same < shorter && a.charAt(same) == b.charAt(same)) {
      same++;
    }
    int[] row = new int[b.length() - same + 1];
    for (int j = 0; j < row.length; j++) {
      row[j] = j;
    }
    for (int i = 1; i <= a.length() - same; i++) {
      int corner = row[0];
      row[0] = i;
      for (int j = 1; j < row.length; j++) {
        int change = corner + (a.charAt(same + i - 1) == b.charAt(same + j - 1) ? 0 : 1);
        corner = row[j];
        row[j] = Math.min(change, Math.min(row[j], row[j - 1]) + 1);
      }
    }
    return row[row.length - 1];
  }
}
