package io.ringkv.cli;

import java.util.ArrayList;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/**
 * For an option that takes a list: said again it replaces what was said before, like any other option. Picocli would add to it,
 * and the flags that a person gives to a script would not count instead of the script's own. Stateless.
 */
public final class LastList implements IParameterPreprocessor {
    @Override
    @SuppressWarnings("JdkObsolete") // Picocli's own type
    public boolean preprocess(Stack<String> arguments, CommandSpec command, ArgSpec option, Map<String, Object> info) {
        option.setValue(new ArrayList<>());
        return false; // Picocli reads it as usual
    }
}
