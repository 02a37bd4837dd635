package ops

import "strings"

// UnreadReasonOf07 returns LogLine.Unread for a line of release 0.7, which sends only the text of that notice. Without
// the reason, incomplete logs would pass for complete ones.
func UnreadReasonOf07(name, text string) string {
	if reason, isNotice := strings.CutPrefix(text, "(its logs cannot be read: "); isNotice && name == "" {
		return strings.TrimSuffix(reason, ")")
	}
	return ""
}
