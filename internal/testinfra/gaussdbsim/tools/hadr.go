// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tools

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/hadrkey"
)

// generate implements "gs_guc generate -S default -o hadr -D directory".
func (g *guc) generate() int {
	if g.prefix != "hadr" {
		return g.advice("ERROR: the simulated openGauss makes keys of the kind hadr only")
	}
	c, r, err := hadrkey.Generate()
	if err == nil {
		err = errors.Join(os.WriteFile(g.dir.Path(hadrkey.CipherFile), c, 0o600), os.WriteFile(g.dir.Path(hadrkey.RandFile), r, 0o600))
	}
	if err != nil {
		g.print("ERROR: %v\n", err)
		return 1
	}
	g.print("gs_guc generate -S *** \n")
	return 0
}

// gsEncrypt implements "gs_encrypt -f hadr text".
func gsEncrypt(argv []string, stdout, stderr io.Writer) int {
	if len(argv) != 4 || argv[1] != "-f" || argv[2] != "hadr" {
		fmt.Fprintln(stderr, "gs_encrypt: the simulated one takes -f hadr and a text")
		return 1
	}
	exe, err := absolute(argv[0])
	var files [2][]byte
	for i, name := range []string{hadrkey.CipherFile, hadrkey.RandFile} {
		if err == nil {
			files[i], err = os.ReadFile(filepath.Join(filepath.Dir(exe), name))
		}
	}
	value := ""
	if err == nil {
		value, err = hadrkey.Encrypt(files[0], files[1], argv[3])
	}
	if err != nil {
		fmt.Fprintf(stderr, "gs_encrypt: %v\n", err)
		return 1
	}
	fmt.Fprintln(stdout, value)
	return 0
}
