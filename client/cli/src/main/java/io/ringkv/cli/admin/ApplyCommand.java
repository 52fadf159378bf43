package io.ringkv.cli.admin;

import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.plan.PlanReport;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;

/** Implements {@code ringkv apply FILE}. */
@Command(
        name = "apply",
        description = {
            "Apply a saved plan, provided that the ring epoch has not changed since it was made.",
            "If it has, the exit code is 11; make a new plan."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv plan drain s4 -o json > plan.json && ringkv apply plan.json",
            "  ringkv server remove s4 --plan -o json | ringkv apply -"
        })
public final class ApplyCommand extends ClientCommand {

    @Parameters(index = "0", paramLabel = "FILE", description = "A plan saved with -o json, or - for standard input.")
    private String file = "";

    @Override
    protected int run(RingKvClient client, Console console) throws Exception {
        ChangeRequest request = read();
        ChangeReply reply = client.admin().change(request, timeout()).get();
        ChangeCommand.print(
                reply,
                reply.getChanged() ? "The plan is being applied." : "Nothing to change: the plan is already in effect.",
                console);
        return 0;
    }

    private ChangeRequest read() throws IOException {
        if (file.equals("-")) {
            return read(context().in());
        }
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            return read(in);
        } catch (IOException e) {
            throw new RingKvException(ErrorCode.INPUT_MALFORMED, "The plan " + file + " cannot be read", e);
        }
    }

    private static ChangeRequest read(InputStream in) throws IOException {
        try (JsonParser json = new JsonFactory().createParser(ObjectReadContext.empty(), in)) {
            if (json.nextToken() == JsonToken.START_OBJECT) {
                for (String field = json.nextName(); field != null; field = json.nextName()) {
                    json.nextToken();
                    if (field.equals(PlanReport.APPLY)) {
                        return ChangeRequest.parseFrom(Base64.getDecoder().decode(json.getString()));
                    }
                    json.skipChildren();
                }
            }
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new RingKvException(ErrorCode.INPUT_MALFORMED, "The plan is damaged", e);
        } catch (JacksonIOException e) {
            throw e.getCause();
        } catch (JacksonException e) {
            throw new RingKvException(ErrorCode.INPUT_MALFORMED, "The plan is not valid JSON", e);
        }
        throw RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                .sentence("The document contains no plan that can be applied")
                .advice("Create one with ringkv plan ... -o json. Refused plans, and plans for a join or a zone"
                        + " change, cannot be applied.")
                .build();
    }
}
