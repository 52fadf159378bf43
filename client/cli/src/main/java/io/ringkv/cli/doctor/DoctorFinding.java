package io.ringkv.cli.doctor;

/**
 * One thing that {@code doctor} looked at.
 *
 * @param check name of the check
 * @param severity how bad it is
 * @param evidence what was seen, with figures
 * @param impact what comes of it; empty when nothing is wrong
 * @param help the command that helps, or what to do; empty when nothing is wrong
 */
record DoctorFinding(String check, Severity severity, String evidence, String impact, String help) {

    /** How bad it is. */
    enum Severity {
        /** Nothing is wrong. */
        OK,
        /** Nothing is lost yet; look after it. */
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
}
