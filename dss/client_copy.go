// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"errors"
	"io"
	"os"
)

// Copy copies a file within DSS. The destination must not exist. On failure the partial copy is
// removed, unless the error matches [ErrUncertain], in which case it may remain.
//
// The library's own copy function is not used, because it copies whole blocks and so produces a
// longer file.
func (c *Client) Copy(ctx context.Context, from, to string) error {
	const op = "copy"
	if err := checkPaths(op, from, to); err != nil {
		return err
	}
	source, err := c.Open(ctx, from)
	if err != nil {
		return err
	}
	defer source.Close()
	if err := c.Mkfile(ctx, to, false); err != nil {
		return err
	}
	err = c.fillCopy(ctx, source, to)
	if err == nil {
		return nil
	}
	if left := c.Remove(context.WithoutCancel(ctx), to); left != nil {
		return &UnfinishedError{Op: op, Path: from, Uncertain: true, Ended: errors.Is(err, ErrConnectionLost), Err: errors.Join(err, left)}
	}
	return err
}

func (c *Client) fillCopy(ctx context.Context, source *File, to string) error {
	target, err := c.OpenFile(ctx, to, os.O_RDWR)
	if err != nil {
		return err
	}
	buf := AlignedBuffer(slotBytes)
	for at := int64(0); ; at += slotBytes {
		n, err := source.ReadAtContext(ctx, buf, at)
		if err != nil && err != io.EOF {
			return errors.Join(err, target.Close())
		}
		if _, err := target.WriteAtContext(ctx, buf[:n], at); err != nil {
			return errors.Join(err, target.Close())
		}
		if err == io.EOF {
			return target.Close()
		}
	}
}
