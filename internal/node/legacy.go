package node

import "strings"

// legacyRefusal classifies the refusal of a peer that runs an earlier release and sends only a text. The string is a
// frozen copy of what those releases write.
func legacyRefusal(text string) refusal {
	if strings.HasSuffix(text, "already started") {
		return refusal{Text: text, Kind: refusedAlreadyStarted}
	}
	return refusal{Text: text, Kind: refusedOther}
}
