package eventlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/supvisors/supvisors/internal/state/history/lines"
)

// scanResult summarizes a scan of the event log file.
type scanResult struct {
	count int
	// last is the highest record ID, or 0 if there are no records.
	last uint64
	// closed is the last ID that was assigned before a clean shutdown, or 0 if the log was not closed cleanly.
	closed     uint64
	unreadable int
}

// lineHeader holds the leading fields of a line. A record has an ID and a time. The line written at a clean
// shutdown has only closed, the last assigned ID.
type lineHeader struct {
	id, closed uint64
	time       int64 // The unit is nanoseconds since the Unix epoch.
}

// parseHeader parses only the leading fields of a line, which is much faster than decoding the JSON.
func parseHeader(line []byte) (h lineHeader, ok bool) {
	if closed, _, ok := cutNumber(line, `{"closed":`); ok {
		return lineHeader{closed: closed}, lines.HasValidChecksum(line)
	}
	id, rest, numbered := cutNumber(line, `{"id":`)
	at, _, timed := cutNumber(rest, `,"time":`)
	return lineHeader{id: id, time: int64(at)}, numbered && timed && lines.HasValidChecksum(line)
}

// cutNumber parses the decimal number that follows the prefix text at the start of line. It also returns the
// rest of the line.
func cutNumber(line []byte, text string) (n uint64, rest []byte, ok bool) {
	rest, ok = bytes.CutPrefix(line, []byte(text))
	for len(rest) > 0 && rest[0] >= '0' && rest[0] <= '9' {
		n = 10*n + uint64(rest[0]-'0')
		rest = rest[1:]
	}
	return n, rest, ok
}

// compact removes the records that exceed the limits or are unreadable, and summarizes the file. After an
// error, the file is unchanged.
func (l *Log) compact() (found scanResult, err error) {
	oldest := time.Now().Add(-l.limits.Age).UnixNano()
	err = l.file.Compact(func(line []byte) bool {
		h, ok := parseHeader(line)
		if !ok {
			found.unreadable++
			return false
		}
		if found.last == 0 {
			found.closed = max(found.closed, h.closed)
		}
		found.last = max(found.last, h.id)
		if found.count == l.limits.Count || h.id > 0 && h.time <= oldest {
			return false
		}
		if h.id == 0 {
			return true
		}
		found.count++
		return true
	})
	return found, err
}

func closingLine(last uint64) []byte { return lines.Seal(fmt.Appendf(nil, `{"closed":%d}`, last)) }

// lastRecordID returns the ID of the newest record in a file, or 0 if there is none.
func lastRecordID(path string) uint64 {
	for line := range lines.Backward(path) {
		if h, _ := parseHeader(line); h.id > 0 {
			return h.id
		}
	}
	return 0
}

// fromDatabase returns a function that converts the entries of a legacy bbolt database to lines, skipping IDs
// up to after. In the bucket "records", each key is an ID and each value is a checksum followed by JSON. The
// bucket "state" holds the highest reserved ID.
func fromDatabase(after uint64) func(bucket string, key, value []byte) []byte {
	return func(bucket string, key, value []byte) []byte {
		switch {
		case bucket == "state" && string(key) == "reserved" && len(value) == 8 &&
			binary.BigEndian.Uint64(value) > after:
			return closingLine(binary.BigEndian.Uint64(value))
		case bucket != "records" || len(key) != 8 || len(value) < 6 ||
			binary.BigEndian.Uint32(value) != crc32.Checksum(value[4:], crc32.MakeTable(crc32.Castagnoli)):
			return nil
		case binary.BigEndian.Uint64(key) <= after:
			return nil
		}
		return formatLine(binary.BigEndian.Uint64(key), value[4:])
	}
}
