// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sshexec_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/plan/sshexec"
)

// This example runs a program on three machines. To run a whole plan, set plan.Runner.Exec.
func Example() {
	exec, err := sshexec.New(sshexec.Config{User: "omm", KnownHosts: []string{"/etc/ssh/ssh_known_hosts"}, Agent: os.Getenv("SSH_AUTH_SOCK")})
	if err != nil {
		log.Fatal(err)
	}
	defer exec.Close()
	for _, host := range []string{"db1", "db2", "db3:2222"} {
		result, err := exec.Run(context.Background(), host, plan.Command{Args: []string{"/bin/df", "-h", "/data"}})
		if err != nil {
			log.Print(err)
			continue
		}
		fmt.Printf("%s: exit status %d\n%s", host, result.Exit, result.Stdout)
	}
}
