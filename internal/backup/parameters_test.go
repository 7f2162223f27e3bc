// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup_test

import (
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/restore"
)

func TestRestoreOmitsValuesThatBelongToTheSource(t *testing.T) {
	values, omitted := backup.Inheritable(restore.Origin{
		Parameters: map[string]string{"work_mem": "9MB", "archive_command": "x", "ssl_key_file": "/k", "log_directory": "/l"},
		Access:     []string{"host a a all trust", "host b b all ident"},
	}, []string{"ident", "archive_command"})
	if got, want := fmt.Sprint(values, omitted), "{map[work_mem:9MB] [host b b all ident]} [log_directory trust]"; got != want {
		t.Errorf("Inheritable() = %s, want %s", got, want)
	}
}
