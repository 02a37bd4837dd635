package doctor

// An Entry is a Problem in the form that the API returns. Its times are seconds since the Unix epoch.
type Entry struct {
	Problem
	Key    string       `xmlrpc:"key,omitempty"`
	Since  int64        `xmlrpc:"since,omitempty"`
	Change *ChangeEntry `xmlrpc:"change,omitempty"`
}

// A ChangeEntry is a Change in the form that the API returns.
type ChangeEntry struct {
	Kind    ChangeKind `xmlrpc:"kind"`
	Time    int64      `xmlrpc:"time"`
	Summary string     `xmlrpc:"summary"`
}

// Entries converts problems to the form that the API returns. The result is never nil.
func Entries(problems []Problem) []Entry {
	entries := make([]Entry, len(problems))
	for i, p := range problems {
		entries[i] = Entry{Problem: p, Key: p.Key()}
		if !p.Since.IsZero() {
			entries[i].Since = p.Since.Unix()
		}
		if c := p.Change; c != nil {
			entries[i].Change = &ChangeEntry{Kind: c.Kind, Time: c.Time.Unix(), Summary: c.Summary}
		}
	}
	return entries
}
