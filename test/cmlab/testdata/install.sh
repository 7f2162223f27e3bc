#!/bin/bash
# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
#
# Configures a test host's server and CM with the values that gs_install writes, except that memory
# is smaller and CM does not use TLS. Usage, as omm: install.sh NODE_ID CLUSTER_XML VIRTUAL_IP
set -eu
n=$1 data=/opt/huawei/install/data/dn cm=/opt/huawei/data/cmserver
PYTHONPATH=$GPHOME/script python3 - "$2" "$n" >~/nodes <<'END'
import os, sys
from gspylib.common.DbClusterInfo import dbClusterInfo
info = dbClusterInfo()
info.initFromXml(sys.argv[1])
info.saveToStaticConfig(os.environ["GAUSSHOME"] + "/bin/cluster_static_config", int(sys.argv[2]))
for node in info.dbNodes:
    print(node.backIps[0], node.name, node.id, node.cascadeRole)
END

cut -d' ' -f1,2 ~/nodes >"$GPHOME/hosts"
# The package of OM has this copy. Without it, cm_ctl stop leaves the CM servers running.
install "$GPHOME/script/gspylib/common/py_pstree.py" "$GPHOME/script/"
own=$(sed -n "${n}s/ .*//p" ~/nodes)

standbys= channel=0
while read -r address _ other cascade; do
	echo "host all omm $address/32 trust" >>$data/pg_hba.conf
	[ "$other" = "$n" ] && continue
	[ "$cascade" = on ] && flag=' iscascade=true' || { flag= standbys+=,dn_600$other; }
	echo "replconninfo$((++channel)) = 'localhost=$own localport=15401 localheartbeatport=15405 localservice=15404" \
		"remotehost=$address remoteport=15401 remoteheartbeatport=15405 remoteservice=15404$flag'" >>$data/postgresql.conf
done <~/nodes
echo 'host all all 10.77.0.0/24 sha256' >>$data/pg_hba.conf
cat >>$data/postgresql.conf <<END
listen_addresses = 'localhost,$own'
local_bind_address = '$own'
port = 15400
application_name = 'dn_600$n'
available_zone = 'AZ1'
synchronous_standby_names = 'ANY 1(${standbys#,})'
synchronous_commit = on
enable_data_replicate = off
replication_type = 1
max_wal_senders = 16
log_directory = '$GAUSSLOG/pg_log/dn_600$n'
audit_directory = '$GAUSSLOG/pg_audit/dn_600$n'
shared_buffers = 64MB
cstore_buffers = 16MB
END

for part in cm_server cm_agent; do
	mkdir -p $cm/$part "$GAUSSLOG/cm/$part"
	sed -e "s#^log_dir *=.*#log_dir = $GAUSSLOG/cm/$part#" -e 's/^enable_ssl *=.*/enable_ssl = off/' \
		-e "s#^unix_socket_directory *=.*#unix_socket_directory = $PGHOST#" \
		"$GAUSSHOME/share/config/$part.conf.sample" >$cm/$part/$part.conf
done
mkdir -p "$GAUSSLOG"/{cm/om_monitor,cm/cm_ctl,om,bin,pg_log/dn_600"$n"}
cm_ctl res --add --res_name=vip --res_attr=resources_type=VIP,float_ip="$3"
while read -r -u 3 address _ other _; do
	cm_ctl res --edit --res_name=vip --add_inst=node_id=$other,res_instance_id=600$other --inst_attr=base_ip=$address
done 3<~/nodes
