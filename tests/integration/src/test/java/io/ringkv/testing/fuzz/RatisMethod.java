package io.ringkv.testing.fuzz;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.List;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.proto.grpc.GrpcProtos;

/**
 * A method that Ratis offers at the Raft port, described in our Protobuf: Ratis has a copy of its own under other
 * names.
 *
 * @param name its full name
 * @param input what it is sent
 */
record RatisMethod(String name, Descriptor input) {
    static List<RatisMethod> all() {
        try {
            FileDescriptor messages = ours(RaftProtos.getDescriptor().toProto().toByteArray());
            FileDescriptor services = ours(GrpcProtos.getDescriptor().toProto().toByteArray(), messages);
            return services.getServices().stream()
                    .flatMap(service -> service.getMethods().stream())
                    .map(RatisMethod::of)
                    .toList();
        } catch (InvalidProtocolBufferException | DescriptorValidationException e) {
            throw new IllegalStateException("the schema of Ratis cannot be read", e);
        }
    }

    private static FileDescriptor ours(byte[] schema, FileDescriptor... imports)
            throws InvalidProtocolBufferException, DescriptorValidationException {
        return FileDescriptor.buildFrom(FileDescriptorProto.parseFrom(schema), imports);
    }

    private static RatisMethod of(MethodDescriptor method) {
        return new RatisMethod(method.getService().getFullName() + "/" + method.getName(), method.getInputType());
    }
}
