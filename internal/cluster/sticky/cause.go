package sticky

import "strings"

// A Cause lists the written files for which sticky=auto has made an app sticky. The data node keeps the list current,
// and every node stores it, so that a deploy can be judged while the data node is lost.
type Cause struct {
	// ClaimID identifies the claim that the files have caused. The data node increments Revision whenever it changes
	// the Cause.
	ClaimID  string `json:"claim_id"`
	Revision int64  `json:"revision"`
	// Example is the absolute path of one of the files, quoted by survey.Printable if necessary. It is "" if the app is
	// now sticky for another reason, or if the data node cannot list the files.
	Example string `json:"example,omitempty"`
	// Names has the result of survey.ListNames, separated by NUL. It is one string so that marks are comparable.
	Names string `json:"names,omitempty"`
	// HasData is true if the app declares data, or has written more than plain files in its HOME.
	HasData bool `json:"has_data,omitempty"`
}

const nameSeparator = "\x00"

// IsKnown reports whether the app is sticky only because of the listed files.
func (c Cause) IsKnown() bool { return c.Example != "" }

// IsWaivable reports whether the app is sticky only because of plain files in its HOME.
func (c Cause) IsWaivable() bool { return c.IsKnown() && !c.HasData }

// SetNames stores a list in c.Names.
func (c *Cause) SetNames(names []string) { c.Names = strings.Join(names, nameSeparator) }

// ListNames returns the list in c.Names.
func (c Cause) ListNames() []string { return strings.Split(c.Names, nameSeparator) }

// Supersedes reports whether a node that has stored other should store c instead. c must belong to the best claim, or
// be the zero value.
func (c Cause) Supersedes(other Cause) bool {
	return c.Revision > 0 && (c.ClaimID != other.ClaimID || c.Revision > other.Revision)
}

// FindCause returns the latest cause of a claim in some marks, or the zero value.
func FindCause(c Claim, marks map[string]Mark) (latest Cause) {
	for _, m := range marks {
		if m.Cause.ClaimID == c.ID && m.Cause.Revision > latest.Revision {
			latest = m.Cause
		}
	}
	return latest
}
