package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// refusalPeriod is the period in which a RefusalCounter admits up to maxAdmitted distinct refusals, once
	// each.
	refusalPeriod = time.Hour
	maxAdmitted   = 20
	// maxTallied is the number of different refusals that are counted separately. The others only add to the total.
	maxTallied = 100
	// maxNamed is the number of refusals that a summary quotes.
	maxNamed = 3
	// maxRefusalField bounds each field of a refusal in bytes, because the refused client chooses its content.
	maxRefusalField = 400
)

// summaryDelays are the times from the first counted refusal to its summary. Each summary moves on to the next delay,
// and a period without a counted refusal returns to the first.
var summaryDelays = []time.Duration{10 * time.Second, time.Minute, 10 * time.Minute, refusalPeriod}

// A RefusalCounter limits the records that refused requests cause. It admits the first few different refusals of each
// hour and counts all others in summary records. Its memory does not grow with the number of clients or names.
type RefusalCounter struct {
	noun  string
	write func(Record)

	// writing is held while a summary is written, so that Flush also waits for a summary that the timer has begun.
	writing sync.Mutex

	mu        sync.Mutex
	periodEnd time.Time
	// admitted holds the API name and text of each refusal that was admitted in the current period.
	admitted map[string]bool
	// total is the number of refusals that the next summary will report.
	total int
	// tally counts the refusals of the next summary by text, for at most maxTallied texts.
	tally map[string]int
	// common holds the field values that all refusals of the next summary share.
	common Record
	// since is the time of the first refusal in the next summary.
	since time.Time
	// timer writes the next summary. It is nil if there are no refusals to report.
	timer       *time.Timer
	lastSummary time.Time
	// step is the current index into summaryDelays.
	step int
}

// NewRefusalCounter returns a counter that passes its summaries to write. The noun, such as "login", says in a summary
// what was refused.
func NewRefusalCounter(noun string, write func(Record)) *RefusalCounter {
	return &RefusalCounter{noun: noun, write: write, admitted: map[string]bool{}, tally: map[string]int{}}
}

// Admit reports whether the caller should store the refusal. If not, a later summary counts it.
// Admit shortens overlong fields of r.
func (c *RefusalCounter) Admit(r *Record) bool {
	for _, field := range []*string{&r.Name, &r.User, &r.Method, &r.Result, &r.Text} {
		if len(*field) > maxRefusalField {
			*field = strings.ToValidUTF8((*field)[:maxRefusalField], "") + "…"
		}
	}
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !now.Before(c.periodEnd) {
		c.periodEnd = now.Add(refusalPeriod)
		clear(c.admitted)
	}
	if key := r.API + " " + r.Text; !c.admitted[key] && len(c.admitted) < maxAdmitted {
		c.admitted[key] = true
		return true
	}
	c.count(r, now)
	return false
}

// count adds a refusal to the next summary. The caller holds mu.
func (c *RefusalCounter) count(r *Record, now time.Time) {
	if c.total == 0 {
		if now.Sub(c.lastSummary) >= refusalPeriod {
			c.step = 0
		}
		c.common = *r
		c.since = now
		c.timer = time.AfterFunc(summaryDelays[c.step], c.Flush)
	}
	c.total++
	if c.tally[r.Text] > 0 || len(c.tally) < maxTallied {
		c.tally[r.Text]++
	}
	keepIfEqual(&c.common.Name, r.Name)
	keepIfEqual(&c.common.User, r.User)
	keepIfEqual(&c.common.Address, r.Address)
	keepIfEqual(&c.common.API, r.API)
	keepIfEqual(&c.common.Method, r.Method)
	keepIfEqual(&c.common.Result, r.Result)
}

func keepIfEqual(field *string, value string) {
	if *field != value {
		*field = ""
	}
}

// Flush writes the summary of the counted refusals now, if there are any.
func (c *RefusalCounter) Flush() {
	c.writing.Lock()
	defer c.writing.Unlock()
	if summary, ok := c.takeSummary(); ok {
		c.write(summary)
	}
}

func (c *RefusalCounter) takeSummary() (summary Record, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.total == 0 {
		return Record{}, false
	}
	summary = c.common
	summary.Text = c.summaryText()
	c.timer.Stop()
	c.total = 0
	c.timer = nil
	clear(c.tally)
	c.lastSummary = time.Now()
	c.step = min(c.step+1, len(summaryDelays)-1)
	return summary, true
}

// summaryText gives the total and quotes the most frequent refusals. The caller holds mu.
func (c *RefusalCounter) summaryText() string {
	texts := slices.SortedFunc(maps.Keys(c.tally), func(a, b string) int {
		return cmp.Or(cmp.Compare(c.tally[b], c.tally[a]), strings.Compare(a, b))
	})
	var details []string
	others := c.total
	for _, text := range texts[:min(len(texts), maxNamed)] {
		details = append(details, fmt.Sprintf("%d × %s", c.tally[text], text))
		others -= c.tally[text]
	}
	if others > 0 {
		details = append(details, fmt.Sprintf("%d × other", others))
	}
	subject := c.noun + "s were"
	if c.total == 1 {
		subject = c.noun + " was"
	}
	since := c.since.UTC().Format(time.RFC3339)
	return fmt.Sprintf("%d more %s refused since %s: %s", c.total, subject, since, strings.Join(details, "; "))
}
