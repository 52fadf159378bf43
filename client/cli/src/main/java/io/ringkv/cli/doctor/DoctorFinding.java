package io.ringkv.cli.doctor;

import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.common.text.ListText;
import java.util.List;

/**
 * The result of one {@code doctor} check.
 *
 * @param check name of the check
 * @param severity how serious the finding is
 * @param evidence what was observed, with figures
 * @param impact the consequences; empty if nothing is wrong
 * @param help the command to run or the action to take; empty if nothing is wrong
 */
record DoctorFinding(String check, Severity severity, String evidence, String impact, String help) {

    static final int NAMED = 8;

    /** How bad it is. */
    enum Severity {
        /** Nothing is wrong. */
        OK,
        /** Nothing is lost yet, but the finding needs attention. */
        WARNING,
        /** Something does not work, or the next failure costs data or service. */
        FAILURE
    }

    static DoctorFinding ok(String check, String evidence) {
        return new DoctorFinding(check, Severity.OK, evidence, "", "");
    }

    static DoctorFinding warning(String check, String evidence, String impact, String help) {
        return new DoctorFinding(check, Severity.WARNING, evidence, impact, help);
    }

    static DoctorFinding failure(String check, String evidence, String impact, String help) {
        return new DoctorFinding(check, Severity.FAILURE, evidence, impact, help);
    }

    static String howToGrow(ClusterView view) {
        String noun = view.nodes().noun();
        return "add " + noun + "s with ringkv " + noun + " --join HOST:PORT";
    }

    static String named(List<String> all) {
        return ListText.firstOf(all, NAMED);
    }
}
