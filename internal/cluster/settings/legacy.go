package settings

import "strings"

// isLegacyFindingOf503 reports whether a finding of release 0.6 describes status 503. That release stored the status only
// in this text.
func isLegacyFindingOf503(finding string) bool { return strings.HasSuffix(finding, " status 503") }
