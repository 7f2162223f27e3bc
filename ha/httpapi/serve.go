// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// Serve serves HTTP on l until ctx is canceled or the listener fails, and then closes the listener.
// It uses TLS if secure is not nil. On cancellation, requests in progress get two seconds to
// finish, and streams end immediately. Serve does not call Close.
func (h *Handler) Serve(ctx context.Context, l net.Listener, secure *tls.Config) error {
	h.checksClients.Store(httpkit.VerifiesClients(secure))
	h.admission.WarnOfCertificates(h.checksClients.Load())
	return httpkit.Serve(ctx, h, l, secure, h.log)
}
