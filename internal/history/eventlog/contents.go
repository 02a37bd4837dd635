package eventlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/supvisors/supvisors/internal/history/lines"
)

// contents is what was found in the file of the log.
type contents struct {
	count      int
	last       uint64 // the highest number, 0 for none
	closed     uint64 // the last number that was given out, if the log was closed in order
	unreadable int
}

// head is how a line begins: with the number and the time of a record, or with the last number that was given out before an orderly end.
type head struct {
	id, closed uint64
	time       int64 // nanoseconds since the epoch
}

// headOf reads no more than that, as there are many lines.
func headOf(line []byte) (h head, ok bool) {
	if closed, _, ok := number(line, `{"closed":`); ok {
		return head{closed: closed}, lines.Sound(line)
	}
	id, rest, numbered := number(line, `{"id":`)
	at, _, timed := number(rest, `,"time":`)
	return head{id: id, time: int64(at)}, numbered && timed && lines.Sound(line)
}

// number returns the number behind a text with which a line begins, and the rest of the line.
func number(line []byte, text string) (n uint64, rest []byte, ok bool) {
	rest, ok = bytes.CutPrefix(line, []byte(text))
	for len(rest) > 0 && rest[0] >= '0' && rest[0] <= '9' {
		n = 10*n + uint64(rest[0]-'0')
		rest = rest[1:]
	}
	return n, rest, ok
}

// tidy applies the limits, and returns what there is then. What cannot be read goes too. After an error the file is as it was.
func (l *Log) tidy() (found contents, err error) {
	oldest := time.Now().Add(-l.limits.Age).UnixNano()
	err = l.file.Keep(func(line []byte) bool {
		h, ok := headOf(line)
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

// lastNumber returns the number of the newest record in a file, 0 for none.
func lastNumber(path string) uint64 {
	for line := range lines.Backward(path) {
		if h, _ := headOf(line); h.id > 0 {
			return h.id
		}
	}
	return 0
}

// fromDatabase makes lines of the entries in the database of an earlier release that are newer than a number. Its buckets were records, whose keys are their
// numbers and whose values are the JSON behind its checksum, and state, with the last number that may have been given out.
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
		return lineOf(binary.BigEndian.Uint64(key), value[4:])
	}
}
