package io.flotilla.cli.local;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.error.CliException;
import java.util.List;

/** A command that works on a node's data folder, without a server. */
abstract class FolderAction extends Action {
  private static final String TOOLS = "io.flotilla.node.FolderTools";

  /**
   * Calls the node's code by name, and returns its result as text.
   *
   * @param intent what the command cannot do if that fails
   */
  static String call(String intent, String method, List<Class<?>> types, Object... arguments)
      throws Exception {
    try {
      return String.valueOf(
          NodeRunCommand.call(TOOLS, method, types.toArray(Class<?>[]::new), arguments));
    } catch (IllegalStateException e) {
      throw CliException.local(
          "cannot " + intent, String.valueOf(e.getMessage()), "check --data, and run it again");
    }
  }
}
