// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// Client calls the store node on this host.
type Client struct {
	HTTP    *http.Client // with the store's credentials
	Address string       // of the node's control port
}

// Probe makes the node try the store, which takes at most its election timeout and one write to its disk.
func (c Client) Probe(ctx context.Context) (Report, error) {
	var r Report
	reply, err := c.post(ctx, PathProbe, nil)
	if err == nil {
		err = json.Unmarshal(reply, &r)
	}
	return r, err
}

// Continue makes the node the only voter. The other host must have been off at some time after the node reported the seal.
func (c Client) Continue(ctx context.Context, seal Seal) error {
	_, err := c.post(ctx, PathContinue, fmt.Append(nil, uint64(seal)))
	return err
}

func (c Client) post(ctx context.Context, path string, body []byte) ([]byte, error) {
	const maxReply = 4 << 10
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+c.Address+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := c.HTTP.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	reply, err := io.ReadAll(io.LimitReader(response.Body, maxReply))
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("the store node answers %s: %s", response.Status, bytes.TrimSpace(reply))
	}
	return reply, err
}
