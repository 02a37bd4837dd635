package horizon

import (
	"time"
)

const (
	defaultOrganization = "supvisors"
	defaultVersion      = "1.0.0"
	defaultQuiesce      = 300 * time.Second
)
