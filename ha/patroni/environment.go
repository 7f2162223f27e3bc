// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package patroni

import (
	"net"
	"strings"
)

// variableKeys lists the keys that Patroni also reads from its environment, and that the conversion
// uses or reports.
const variableKeys = `name scope log.level log.type log.dir restapi.listen restapi.connect_address restapi.certfile restapi.keyfile
	restapi.keyfile_password restapi.cafile restapi.ciphers restapi.verify_client restapi.allowlist restapi.allowlist_include_members
	restapi.authentication.username citus.database kubernetes.labels
	postgresql.listen postgresql.connect_address postgresql.data_dir postgresql.config_dir postgresql.bin_dir
	postgresql.authentication.replication.username postgresql.authentication.replication.password postgresql.authentication.superuser.username`

// environment returns the keys that PATRONI_ variables set.
func environment(env func(string) string) tree {
	keys := strings.Fields(variableKeys)
	for _, key := range strings.Fields("host hosts port url protocol username password cacert cert key") {
		keys = append(keys, "etcd."+key, "etcd3."+key)
	}
	for _, key := range strings.Fields(libpqKeys + " sslpassword") {
		keys = append(keys, replication+key)
	}
	name := strings.NewReplacer("postgresql.authentication.", "", ".authentication.", "_", ".", "_")
	all := tree{}
	for _, key := range keys {
		value := env("PATRONI_" + strings.ToUpper(name.Replace(key)))
		if strings.HasSuffix(key, ".hosts") {
			value = hostList(value)
		}
		if value != "" {
			all.set(key, value)
		}
	}
	return all
}

// hostList returns the hosts of a variable, separated by commas. Patroni also accepts a YAML list.
func hostList(value string) string {
	t, err := parse(File{Text: []byte("hosts:\n " + strings.ReplaceAll(value, "\n", "\n "))})
	list, isList := t["hosts"].([]any)
	if isIPv6 := net.ParseIP(strings.Trim(value, "[]")) != nil && strings.Contains(value, ":"); err != nil || !isList || isIPv6 {
		return value
	}
	var hosts []string
	for _, item := range list {
		host, ok := item.(string)
		if !ok {
			return value
		}
		hosts = append(hosts, host)
	}
	return strings.Join(hosts, ",")
}
