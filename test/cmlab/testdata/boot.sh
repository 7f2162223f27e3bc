#!/bin/bash
# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
#
# The first process of a test host. It runs in new namespaces, so it changes nothing on the machine
# outside DIR. The host's files survive a reboot. Usage: boot.sh DIR NAME
set -eu
[ $$ = 1 ] || { echo "boot.sh must be the first process of a PID namespace" >&2; exit 1; }
dir=$1 name=$2
layer() { # LOWER TARGET NAME
	mkdir -p "$dir/$3.upper" "$dir/$3.work" "$2"
	mount -t overlay overlay -o "lowerdir=$1,upperdir=$dir/$3.upper,workdir=$dir/$3.work" "$2"
}
hostname "$name"
mkdir -p "$dir/home"
layer /etc /etc etc
layer /usr/share /usr/share share
layer "$GAUSSKIT_CM_HOME:$GAUSSHOME" "$dir/opt/huawei/install/app" app
layer "$GAUSSKIT_OM_HOME" "$dir/opt/huawei/install/om" om
mount --rbind "$dir/opt" /opt
mount --bind "$dir/home" /home
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
mount --bind /bin/bash "$(realpath /bin/sh)" # CM and OM pass bash syntax to sh
mkdir /run/sshd
ulimit -n "$(ulimit -Hn)"

if [ ! -d /home/omm ]; then
	sed -i '/^omm:/d' /etc/passwd /etc/shadow
	echo 'omm:x:7700:7700::/home/omm:/bin/bash' >>/etc/passwd
	echo 'omm:*:20000::::::' >>/etc/shadow
	echo 'dbgrp:x:7700:' >>/etc/group
	echo 'omm ALL=(root) NOPASSWD: ALL' >/etc/sudoers.d/omm
	echo '127.0.0.1 localhost' >/etc/hosts
	for n in {1..9}; do echo "10.77.0.$n db$n"; done >>/etc/hosts
	: >/etc/resolv.conf
	mkdir -p /home/omm/.ssh /etc/gausskit /usr/share/gausskit /opt/huawei/{tmp,log/omm/cm,install/data,data/cmserver}
	cp "$dir/../key" /home/omm/.ssh/id_ed25519
	cp "$dir/../key.pub" /home/omm/.ssh/authorized_keys
	# The default key exchange needs several times as much CPU time.
	printf 'StrictHostKeyChecking no\nLogLevel ERROR\nKexAlgorithms curve25519-sha256\n' >/home/omm/.ssh/config
	cp "$dir/../gausskit-vip" /usr/share/gausskit/
	cat >/home/omm/.bashrc <<-END
		export GAUSSHOME=/opt/huawei/install/app GPHOME=/opt/huawei/install/om GAUSSLOG=/opt/huawei/log/omm
		export PGHOST=/opt/huawei/tmp PGPORT=15400 GAUSS_ENV=2 GS_CLUSTER_NAME=orders USER=omm
		export LD_LIBRARY_PATH=\$GAUSSHOME/lib
		export PATH=\$GAUSSHOME/bin:\$GPHOME/script:\$GPHOME/script/gspylib/pssh/bin:$(dirname "$dir"):${GAUSSKIT_OM_PYTHON:+$GAUSSKIT_OM_PYTHON:}/usr/bin:/usr/sbin
	END
	cp /home/omm/.bashrc /etc/profile
	chown -R omm:dbgrp /home/omm /etc/gausskit /opt/huawei/{tmp,log,data,install/data}
	chown omm:dbgrp /opt/huawei/install/{app,app/bin,om,om/script}
fi
/usr/sbin/sshd -f /dev/null -h "$dir/../key" -o UsePAM=no -o PasswordAuthentication=no -o 'Subsystem=sftp internal-sftp'
echo ready
read -r _ # until the test closes the pipe; meanwhile bash reaps orphans
