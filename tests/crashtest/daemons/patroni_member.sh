#!/bin/sh
# patroni_member.sh NAME API_PORT DATABASE_PORT: runs one Patroni. A member without data clones the primary.
PATRONI_CONFIGURATION="
scope: demo
name: $1
etcd3: {hosts: '$CAIRN_ETCD_HOSTS'}
restapi: {listen: '127.0.0.1:$2', connect_address: '127.0.0.1:$2'}
watchdog: {mode: 'off'}
postgresql:
  listen: 127.0.0.1:$3
  connect_address: 127.0.0.1:$3
  data_dir: $CAIRN_RUN_DIR/$1
  authentication: {superuser: {username: postgres}, replication: {username: postgres}}
  parameters: {unix_socket_directories: '', shared_buffers: 1MB, fsync: 'off'}
  basebackup: [no-sync, checkpoint: fast]" exec patroni
