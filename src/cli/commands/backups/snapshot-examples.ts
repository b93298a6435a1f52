/** Examples for `snapshot` and `snapshot save`. */

export const snapshotExamples = `  # Save the store of the member at 127.0.0.1:2379
  etcdctl snapshot save backup.db

  # …of another member, over TLS
  etcdctl --endpoints=https://10.0.0.1:2379 --cacert=ca.crt --cert=client.crt --key=client.key snapshot save backup.db`;
