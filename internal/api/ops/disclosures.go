package ops

import (
	"slices"
	"strings"
)

// StartedDeploy is the response to the upload of an app with follow=false.
type StartedDeploy struct {
	Rollout
	Disclosures Disclosures `xmlrpc:"disclosures,omitempty"`
}

// Disclosure pairs the redacted form of a message about an uploaded file with its full text. Only the uploader receives
// the full text.
type Disclosure struct {
	// Withheld is the redacted message, which other users see and the history stores.
	Withheld string `json:"withheld" xmlrpc:"withheld"`
	Text     string `json:"text" xmlrpc:"text"`
}

// Disclosures belong to one upload.
type Disclosures []Disclosure

// Apply returns text with the whole messages in place of the withheld ones.
func (all Disclosures) Apply(text string) string {
	if len(all) == 0 {
		return text
	}
	// The longest message comes first, because one may begin with another.
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b Disclosure) int { return len(b.Withheld) - len(a.Withheld) })
	var pairs []string
	for _, d := range all {
		pairs = append(pairs, d.Withheld, d.Text)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
