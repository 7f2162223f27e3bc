#!/bin/bash
# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
#
# Adds what gs_install adds for enable_dss to a host of a two-node cluster. The volumes are plain
# files. Usage, as omm: storage.sh STEP INSTANCE ADDRESS_0 ADDRESS_1
set -eu
step=$1 id=$2 volumes=/opt/huawei/storage cm=/opt/huawei/data/cmserver
export DSS_HOME=/opt/huawei/data/dss PGDATA=/opt/huawei/install/data/dn
mesh="0:$3:15420,1:$4:15420"

case $step in
dss) # configures dssserver
	echo "export DSS_HOME=$DSS_HOME PGDATA=$PGDATA VGNAME=data" >>~/.bashrc
	mkdir -p $DSS_HOME/{cfg,log} "$GAUSSLOG/cm/cm_client"
	printf '%s\n' data:$volumes/data log:$volumes/log >$DSS_HOME/cfg/dss_vg_conf.ini
	printf '%s\n' "INST_ID=$id" "LSNR_PATH=$DSS_HOME" "DSS_NODES_LIST=0:$3:15410,1:$4:15410" \
		STORAGE_MODE=SHARE_DISK _SHM_KEY=21 DSS_CM_SO_NAME=libclient.so >$DSS_HOME/cfg/dss_inst.ini
	;;
initdb) # creates the instance; instance 0 also creates the volume groups and the database
	if [ "$id" = 0 ]; then
		for group in data log; do dsscmd cv -g $group -v $volumes/$group -s 2048; done
	fi
	DSS_MAINTAIN=TRUE dssserver -D $DSS_HOME &
	until dsscmd getstatus | grep READWRITE; do kill -0 $! && sleep 0.5 || exit 1; done
	gs_initdb -D $PGDATA --nodename=dn_6001_6002 --locale=C -E UTF8 -w Initial_user_1 --enable-dss -I "$id" \
		--vgname=+data,+log --dms_url="$mesh" --socketpath=UDS:$DSS_HOME/.dss_unix_d_socket
	dsscmd stopdss || true # it can exit with 1 when it succeeds
	wait
	;;
cm) # follows install.sh
	cat >>$PGDATA/postgresql.conf <<-END
		ss_interconnect_url = '$mesh'
		synchronous_standby_names = '*'
		shared_buffers = 128MB
		bulk_write_ring_size = 16MB
		max_process_memory = 3GB
		max_connections = 60
		ss_interconnect_channel_count = 2
		ss_work_thread_count = 16
		ss_recv_msg_pool_size = 32MB
		wal_file_init_num = 1
	END
	put() { # PART NAME=VALUE...
		for pair in "${@:2}"; do sed -i "s#^${pair%%=*} *=.*#${pair/=/ = }#" "$cm/$1/$1.conf"; done
	}
	put cm_server ddb_type=2 dn_arbitrate_mode=share_disk share_disk_path=$volumes/share voting_disk_path=$volumes/vote
	put cm_agent voting_disk_path=$volumes/vote
	# Each check of a resource starts dozens of programs, and all hosts share the machine's processors and disk.
	put cm_agent agent_report_interval=5 agent_heartbeat_timeout=30 diskusage_threshold_value_check=99
	put cm_server instance_heartbeat_timeout=30 agent_network_timeout=30 datastorage_threshold_value_check=99

	# The resource scripts run only for their owner. Their periodic checks get a lower priority than the servers.
	for script in "$GAUSSHOME"/bin/{dms,dss}_contrl.sh; do
		sed '1a case $1 in -check | -isreg) renice -n 10 $$ >/dev/null ;; esac' "$script" >"$script.own"
		chmod +x "$script.own"
		mv -f "$script.own" "$script"
	done
	# Plain files have no SCSI reservations. CM takes the status 11 to mean that.
	sed -i '/^Main *$/i Reg() { :; }; Unreg() { :; }; ScandCheck() { :; }; Isreg() { exit 11; }' "$GAUSSHOME/bin/dss_contrl.sh"
	PYTHONPATH=$GPHOME/script python3 - <<'END'
import os, subprocess
from gspylib.component.CM.CM import CmResAttr, CmResCtrlCmd, DssInstAttr

def run(command):
    subprocess.run(str(command), shell=True, check=True)

scripts = os.environ["GAUSSHOME"] + "/bin/%s_contrl.sh"
run(CmResCtrlCmd("add", "dms_res", CmResAttr(scripts % "dms")))
run(CmResCtrlCmd("add", "dss", CmResAttr(scripts % "dss", "APP")))
for instance in 0, 1:
    run(CmResCtrlCmd("edit", "dss", DssInstAttr(instance + 1, instance, os.path.expandvars("$DSS_HOME;$PGDATA"))))
END
	;;
esac
