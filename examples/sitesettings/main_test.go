// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

func Example() {
	main()
	// Output:
	// postgresql.conf of north1:
	// port = 26000
	// replconninfo1 = 'localhost=10.1.0.1 localport=26001 localheartbeatport=26005 localservice=26004 remotehost=10.1.0.2 remoteport=26001 remoteheartbeatport=26005 remoteservice=26004 iscascade=true iscrossregion=false'
	// replconninfo2 = 'localhost=10.1.0.1 localport=26001 localheartbeatport=26005 localservice=26004 remotehost=10.2.0.1 remoteport=26001 remoteheartbeatport=26005 remoteservice=26004 iscascade=false iscrossregion=true'
	// replconninfo3 = 'localhost=10.1.0.1 localport=26001 localheartbeatport=26005 localservice=26004 remotehost=10.2.0.2 remoteport=26001 remoteheartbeatport=26005 remoteservice=26004 iscascade=false iscrossregion=true'
	//
	// 4 members, streaming disaster recovery, conflicts: 0
	//
	// after a wrong edit on south2:
	// 4 members, streaming disaster recovery, conflicts: 1
	// member "south2": replconninfo1: remoteheartbeatport: differs from the peer's own settings (remote), peer "south1": "26050", want "26005"
}
