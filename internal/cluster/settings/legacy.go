package settings

import "strings"

// isLegacyFindingOf503 reports whether a finding that release 0.6 has stored describes status 503. Such a record has
// the status only in this text.
func isLegacyFindingOf503(finding string) bool { return strings.HasSuffix(finding, " status 503") }
