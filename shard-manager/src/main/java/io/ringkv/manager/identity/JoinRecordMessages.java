package io.ringkv.manager.identity;

import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.proto.StoredStanding;

/** Converts a {@link JoinRecord} to and from its protobuf message. */
final class JoinRecordMessages {

    private JoinRecordMessages() {}

    static StoredStanding toMessage(JoinRecord joinRecord) {
        StoredStanding.Builder message = StoredStanding.newBuilder()
                .setClusterId(IdMessages.toBytes(joinRecord.cluster()))
                .setManager(ShardMapMessages.toMessage(joinRecord.record()))
                .setPreparedBy(joinRecord.preparedBy());
        if (joinRecord.group() != null) {
            message.setGroupId(IdMessages.toBytes(joinRecord.group()));
        }
        return message.build();
    }

    static JoinRecord fromMessage(StoredStanding message) {
        return new JoinRecord(
                IdMessages.clusterId(message.getClusterId()),
                message.getGroupId().isEmpty() ? null : IdMessages.groupId(message.getGroupId()),
                ShardMapMessages.fromMessage(message.getManager()),
                message.getPreparedBy());
    }
}
