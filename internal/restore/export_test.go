// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import "time"

// CheckLinks checks the restored links as if the backup tool had started at the given time.
func (j *Job) CheckLinks(began time.Time) error { return j.checkLinks(began) }
