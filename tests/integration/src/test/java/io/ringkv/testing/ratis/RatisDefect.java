package io.ringkv.testing.ratis;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * Marks a test that passes while bare Ratis has a defect of docs/internals/ratis.md. However the test fails, its
 * message names the workaround that a fix in Ratis makes unnecessary.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(RatisDefect.NameTheWorkaround.class)
@interface RatisDefect {
    /** The number of the defect on that page. */
    int item();

    /** What can be removed from RingKV when the defect is gone. */
    String workaround();

    /** Puts the item and its workaround in front of a failure. */
    final class NameTheWorkaround implements TestExecutionExceptionHandler {
        @Override
        public void handleTestExecutionException(ExtensionContext context, Throwable failure) {
            throw explain(context.getRequiredTestMethod().getAnnotation(RatisDefect.class), failure);
        }

        static AssertionError explain(RatisDefect defect, Throwable failure) {
            return new AssertionError(
                    "Item " + defect.item() + " of docs/internals/ratis.md was not reproduced. If Ratis has fixed it,"
                            + " this workaround can be removed: " + defect.workaround() + ".\n" + failure,
                    failure);
        }
    }
}
