package logfile

import (
	"encoding/binary"
	"slices"
	"sort"
)

const (
	// maxRunBytes limits the encoded runs of all marks of a log. A run of one short line takes two bytes.
	maxRunBytes = 2 << 20
	// maxRunBytesOfMark limits the encoded runs of one mark, so that a reader decodes little that it does not need.
	maxRunBytesOfMark = 8 << 10
)

// A Run is the output of one author, from Offset up to the next Run.
type Run struct {
	Offset int64
	Author Author
}

// Runs says who wrote which part of the output of a Mark. It is sorted by offset, and not empty.
type Runs []Run

// At returns the run that has the byte at an offset.
func (r Runs) At(offset int64) Run {
	next := sort.Search(len(r), func(i int) bool { return r[i].Offset > offset })
	return r[max(next-1, 0)]
}

// Runs returns the runs of the mark. There are several if it has replaced the marks of several processes.
func (m *Mark) Runs() Runs {
	whole := Runs{{Offset: m.Offset, Author: m.Author}}
	authors, data := splitRuns(m.runs)
	var runs Runs
	offset := m.Offset
	for len(data) > 0 {
		distance, n := binary.Uvarint(data)
		number, k := binary.Uvarint(data[max(n, 0):])
		if n <= 0 || k <= 0 || number > uint64(len(authors)) || number == 0 && runs == nil {
			return whole
		}
		if number == 0 {
			return runs
		}
		data = data[n+k:]
		offset += int64(distance)
		runs = append(runs, Run{Offset: offset, Author: authors[number-1]})
	}
	return whole
}

// HasRuns reports whether the result of Runs says more than Author.
func (m *Mark) HasRuns() bool { return m.runs != "" }

// HasAuthor reports whether isWanted returns true for the author of one of the mark's runs.
func (m *Mark) HasAuthor(isWanted func(Author) bool) bool {
	authors, _ := splitRuns(m.runs)
	return isWanted(m.Author) || slices.ContainsFunc(authors, isWanted)
}

// encodeRuns returns the value for Mark.runs: the number of authors, 8 bytes for each author, and a pair for each run. A
// pair has the distance from the previous run, and the number of the author, from 1. A pair of zeros is the end. Counts and
// pairs are varints.
func encodeRuns(runs Runs) string {
	var authors []Author
	var pairs []byte
	for i, run := range runs {
		if !slices.Contains(authors, run.Author) {
			authors = append(authors, run.Author)
		}
		pairs = binary.AppendUvarint(pairs, uint64(run.Offset-runs[max(i-1, 0)].Offset))
		pairs = binary.AppendUvarint(pairs, uint64(slices.Index(authors, run.Author)+1))
	}
	data := binary.AppendUvarint(nil, uint64(len(authors)))
	for _, author := range authors {
		data = binary.LittleEndian.AppendUint64(data, uint64(author))
	}
	data = append(append(data, pairs...), 0, 0)
	padding := make([]byte, (runBytesPerRecord-len(data)%runBytesPerRecord)%runBytesPerRecord)
	return string(append(data, padding...))
}

// splitRuns returns the authors and the pairs of encoded runs, or nothing if they are damaged.
func splitRuns(encoded string) (authors []Author, pairs []byte) {
	data := []byte(encoded)
	count, n := binary.Uvarint(data)
	if n <= 0 || count > uint64(len(data)-n)/8 {
		return nil, nil
	}
	for data = data[n:]; count > 0; count-- {
		authors = append(authors, Author(binary.LittleEndian.Uint64(data)))
		data = data[8:]
	}
	return authors, data
}

// canAbsorb reports whether m has room for the runs of next.
func (m *Mark) canAbsorb(next Mark) bool { return len(m.runs)+len(next.runs) <= maxRunBytesOfMark }

// absorb makes m cover the output of next too, which is the next mark of the same file.
func (m *Mark) absorb(next Mark) {
	if m.runs != "" || next.runs != "" || m.Author.join(next.Author).IsSeveral() {
		m.runs = m.joinRuns(next)
	}
	m.Author, m.End = m.authorWith(next), next.End
}

// joinRuns returns the encoded runs of m and next, or "" if the file was truncated between them.
func (m *Mark) joinRuns(next Mark) string {
	runs := m.Runs()
	if runs[len(runs)-1].Offset >= next.Offset {
		return ""
	}
	if !m.Covers(next.Offset - 1) {
		runs = append(runs, Run{Offset: m.End})
	}
	runs = slices.CompactFunc(append(runs, next.Runs()...), func(a, b Run) bool { return a.Author == b.Author })
	if len(runs) == 1 {
		return ""
	}
	return encodeRuns(runs)
}

// limitRuns drops the runs of the oldest marks, so that the rest fits into maxRunBytes. It returns the size of that rest.
func limitRuns(marks []Mark) (size int) {
	total := 0
	for i := range slices.Backward(marks) {
		total += len(marks[i].runs)
		if total > maxRunBytes {
			marks[i].runs = ""
		}
		size += len(marks[i].runs)
	}
	return size
}
