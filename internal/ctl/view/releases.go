package view

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/git"
)

// A Release is a kept version of an app or a release.
type Release struct {
	Name, File, Checksum, User string
	Number                     int
	// Deployed is a Unix time.
	Deployed int64
	Commit   git.Commit
	// Usage says where the version is in use, or why it was displaced. It may be empty.
	Usage string
}

// Releases writes a table of versions, or nothing if there are none.
func (p Page) Releases(releases []Release) {
	if len(releases) == 0 {
		return
	}
	rows := [][]string{{"NAME", "VERSION", "DEPLOYED", "BY", "DETAILS"}}
	for _, r := range releases {
		source := cmp.Or(r.Commit.String(), strings.TrimSpace(r.File+" "+r.Checksum))
		rows = append(rows, []string{r.Name, strconv.Itoa(r.Number), p.clock(r.Deployed), cmp.Or(r.User, "-"), source})
		if r.Usage != "" {
			rows = append(rows, []string{"", "", "", "", r.Usage})
		}
	}
	p.Table("", rows)
}
