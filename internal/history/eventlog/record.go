package eventlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/history/lines"
)

// Severity says how bad a recorded event is.
type Severity int

// The severities, mildest first.
const (
	Info Severity = iota
	Warning
	Error
	Fatal
)

var severityNames = [...]string{"info", "warning", "error", "fatal"}

// String returns the word that clients see.
func (s Severity) String() string {
	if s < 0 || int(s) >= len(severityNames) {
		return fmt.Sprintf("Severity(%d)", int(s))
	}
	return severityNames[s]
}

// ParseSeverity returns the severity of that name; an unknown name is an error.
func ParseSeverity(name string) (Severity, error) {
	for s, n := range severityNames {
		if n == name {
			return Severity(s), nil
		}
	}
	return Info, fmt.Errorf("unknown severity %q", name)
}

// Record is one entry of the event log.
type Record struct {
	ID       uint64    // given by the log, from 1
	Time     time.Time // wall clock; the log sets it when it is zero
	Severity Severity
	Code     string // what happened, one of the codes of this package or another in their style
	Message  string
	Source   Source // what it happened to; none stands for Database{}
}

// MarshalJSON returns the record as clients of the agent API see it.
func (r Record) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		ID         string `json:"record_id"`
		Timestamp  int64  `json:"timestamp"`
		Severity   string `json:"severity"`
		Message    string `json:"message"`
		Code       string `json:"event_code"`
		SourceType string `json:"source_type"`
		Source     Source `json:"event_source"`
	}{
		ID:         strconv.FormatUint(r.ID, 10),
		Timestamp:  r.Time.Unix(),
		Severity:   r.Severity.String(),
		Message:    r.Message,
		Code:       r.Code,
		SourceType: r.Source.Type(),
		Source:     r.Source,
	})
}

// The bounds of one record. A longer message is cut; a record that is still longer than maxRecord is refused.
const (
	maxMessage = 4 << 10
	maxRecord  = 64 << 10
)

// ErrTooLarge refuses a record whose source does not fit into the log.
var ErrTooLarge = errors.New("the record is too large for the event log")

// stored is a record as it is on disk: a sealed line. The line that an orderly end leaves has nothing but closed.
type stored struct {
	ID       uint64          `json:"id,omitempty"`
	Time     int64           `json:"time"` // nanoseconds since the epoch
	Severity string          `json:"severity"`
	Code     string          `json:"code"`
	Message  string          `json:"message"`
	Type     string          `json:"type"`
	Source   json.RawMessage `json:"source"`
}

// encode returns the record without its number, and what makes two records equal for the flapping rule: code and source.
func (r Record) encode() (body []byte, equality string, err error) {
	if _, err := ParseSeverity(r.Severity.String()); err != nil { // it could not be read back
		return nil, "", fmt.Errorf("encode %s: %w", r.Code, err)
	}
	source, err := json.Marshal(r.Source)
	if err != nil {
		return nil, "", fmt.Errorf("encode the source of %s: %w", r.Code, err)
	}
	body, err = json.Marshal(stored{
		Time: r.Time.UnixNano(), Severity: r.Severity.String(), Code: r.Code, Message: cut(r.Message, maxMessage),
		Type: r.Source.Type(), Source: source,
	})
	if err != nil {
		return nil, "", fmt.Errorf("encode %s: %w", r.Code, err)
	}
	if len(body) > maxRecord {
		return nil, "", ErrTooLarge
	}
	return body, r.Code + "\x00" + r.Source.Type() + "\x00" + string(source), nil
}

// lineOf returns the line of an encoded record.
func lineOf(id uint64, body []byte) []byte {
	return lines.Seal(fmt.Appendf(nil, `{"id":%d,%s`, id, body[1:]))
}

// decode reads a line of a record.
func decode(line []byte) (Record, error) {
	var s stored
	if err := lines.Open(line, &s); err != nil {
		return Record{}, err
	}
	severity, err := ParseSeverity(s.Severity)
	if err != nil {
		return Record{}, fmt.Errorf("record %d: %w", s.ID, err)
	}
	source, err := decodeSource(s.Type, s.Source)
	if err != nil {
		return Record{}, fmt.Errorf("record %d: %w", s.ID, err)
	}
	return Record{
		ID:       s.ID,
		Time:     time.Unix(0, s.Time),
		Severity: severity,
		Code:     s.Code,
		Message:  s.Message,
		Source:   source,
	}, nil
}

// cut returns at most that many bytes of s, whole characters.
func cut(s string, most int) string {
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "")
}
