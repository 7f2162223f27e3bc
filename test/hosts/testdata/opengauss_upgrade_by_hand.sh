# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0
#
# Creates a database with the first installation in the arguments, takes it through the others in the
# sequence of gs_upgradectl, and prints its system objects. It shares no code with gausskit.
set -euo pipefail
shopt -s nullglob
export LC_ALL=C
databases="postgres template1"

use() { export GAUSSHOME=$1 LD_LIBRARY_PATH=$1/lib PATH=$1/bin:$PATH; }
version() { (gaussdb -u 2147483647 -C port 2>&1 || true) | sed -n 's/.*GRAND_VERSION_NUM is //p'; }
start() { gs_ctl start -D "$PWD/data" -l server.log -o "-p 6432 -k $PWD -c fsync=off $*" >>tools.log; }
stop() { gs_ctl stop -D "$PWD/data" >>tools.log; }
sql() { gsql -XqAt -v ON_ERROR_STOP=on -h "$PWD" -p 6432 -d "$1"; }

scripts() { # KIND [OPTION OF SORT]
	local group=maindb
	for database in $databases; do
		{
			echo "START TRANSACTION; SET IsInplaceUpgrade = on; SET search_path = pg_catalog; SET client_min_messages = error;"
			for file in $(printf '%s\n' upgrade_sql/"${1%-post}_catalog_$group/$1_catalog_$group"_??_???.sql | sort ${2:-}); do
				number=${file: -10:2}${file: -7:3}
				if ((number > from && number <= to)); then cat "$file" && echo; fi
			done
			echo "COMMIT;"
		} | sql "$database" >>tools.log
		group=otherdb
	done
}

use "$1"
gs_initdb -D "$PWD/data" --nodename=reference -E UTF8 --locale=C -w Only_for_tests1 >>tools.log 2>&1
trap 'stop || true' EXIT
for home in "${@:2}"; do
	from=$(version) to=$(use "$home" && version)
	rm -rf upgrade_sql && tar -xzf "$home/upgrade_sql.tar.gz"
	start -c upgrade_mode=2
	scripts rollback -r
	scripts upgrade
	stop
	use "$home"
	start -c upgrade_mode=2 -u "$from"
	scripts rollback-post -r
	scripts upgrade-post
	stop
done
start
for database in $databases; do sql "$database" <../catalogs.sql | sed "s/^/$database /"; done
