package eventlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/state/history/lines"
)

// Severity says how bad a recorded event is.
type Severity int

// These are the values of Severity, from least to most severe.
const (
	Info Severity = iota
	Warning
	Error
	Fatal
)

var severityNames = [...]string{"info", "warning", "error", "fatal"}

// String returns the name of the severity as clients see it.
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
	// ID is assigned by the log and starts at 1.
	ID uint64
	// Time is the wall clock time of the event. If it is zero, the log sets it to the current time.
	Time     time.Time
	Severity Severity
	// Code identifies the type of event. It is one of the Code constants or a string in the same style.
	Code    string
	Message string
	// Source is the subject of the event. Nil stands for Database{}.
	Source Source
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

// These are the size limits of a record in bytes. A longer message is truncated, and a record that still
// exceeds maxRecord is rejected.
const (
	maxMessage = 4 << 10
	maxRecord  = 64 << 10
)

// ErrTooLarge means that the encoded record, including its source, exceeds the size limit.
var ErrTooLarge = errors.New("the record is too large for the event log")

// stored is the on-disk JSON form of a record. The line written at a clean shutdown is different and has only
// the field "closed".
type stored struct {
	ID       uint64          `json:"id,omitempty"`
	Time     int64           `json:"time"` // The unit is nanoseconds since the Unix epoch.
	Severity string          `json:"severity"`
	Code     string          `json:"code"`
	Message  string          `json:"message"`
	Type     string          `json:"type"`
	Source   json.RawMessage `json:"source"`
}

// encode returns the JSON of the record without its ID, and the key for flap detection, which consists of the
// code and the source.
func (r Record) encode() (body []byte, flapKey string, err error) {
	// A record with an unknown severity could not be decoded again.
	if _, err := ParseSeverity(r.Severity.String()); err != nil {
		return nil, "", fmt.Errorf("encode %s: %w", r.Code, err)
	}
	source, err := json.Marshal(r.Source)
	if err != nil {
		return nil, "", fmt.Errorf("cannot encode the source of the event %s: %w", r.Code, err)
	}
	body, err = json.Marshal(stored{
		Time: r.Time.UnixNano(), Severity: r.Severity.String(), Code: r.Code, Message: truncate(r.Message, maxMessage),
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

// formatLine adds the ID and a checksum to an encoded record.
func formatLine(id uint64, body []byte) []byte {
	return lines.Seal(fmt.Appendf(nil, `{"id":%d,%s`, id, body[1:]))
}

// decode verifies and parses the line of a record.
func decode(line []byte) (Record, error) {
	var s stored
	if err := lines.Unseal(line, &s); err != nil {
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

// truncate shortens s to at most maxBytes bytes without splitting a character.
func truncate(s string, maxBytes int) string {
	if len(s) <= maxBytes {
		return s
	}
	return strings.ToValidUTF8(s[:maxBytes], "")
}
