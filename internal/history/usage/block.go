package usage

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
)

// slot is what is known of a program in one step.
type slot struct {
	cpu    uint32 // hundredths of a percent of one core, and one; 0 is not measured
	memory uint32 // KiB
	up     uint32 // milliseconds in which it was up
	missed uint32 // milliseconds in which it was not, and was to be
}

// add takes over what else is known of the same step, which is so many milliseconds long.
func (s *slot) add(o slot, step uint32) {
	s.up = min(s.up+o.up, step)
	s.missed = min(s.missed+o.missed, step-s.up)
	if o.cpu > 0 {
		s.cpu = o.cpu
		s.memory = o.memory
	}
}

// together makes one slot of several steps: the times are added, the measures are a mean.
func together(steps []slot) (all slot) {
	var cpu, memory, measured uint64
	for _, s := range steps {
		all.up += s.up
		all.missed += s.missed
		if s.cpu > 0 {
			measured++
			cpu += uint64(s.cpu)
			memory += uint64(s.memory)
		}
	}
	if measured > 0 {
		all.cpu = uint32(cpu / measured)
		all.memory = uint32(memory / measured)
	}
	return all
}

// slots is how many steps a block has.
const slots = 60

// block is what is known of the programs in a row of steps, by their names.
type block map[string]*[slots]slot

// of returns the steps of a program, made if there are none. Beyond maxPrograms they are in no block.
func (b block) of(name string) *[slots]slot {
	steps := b[name]
	if steps == nil {
		steps = &[slots]slot{}
		if len(b) < maxPrograms {
			b[name] = steps
		}
	}
	return steps
}

// columns are what is written of a step, one after the other, as the difference to the step before: most programs do the same again and again.
var columns = [...]func(*slot) *uint32{
	func(s *slot) *uint32 { return &s.cpu },
	func(s *slot) *uint32 { return &s.memory },
	func(s *slot) *uint32 { return &s.up },
	func(s *slot) *uint32 { return &s.missed },
}

// encode packs a block: for each program its name and its columns, each of the two with its length before it.
func (b block) encode() ([]byte, error) {
	var packed bytes.Buffer
	w, err := flate.NewWriter(&packed, flate.BestSpeed)
	if err != nil {
		return nil, err
	}
	var data, line []byte
	for _, name := range slices.Sorted(maps.Keys(b)) {
		data = data[:0]
		for _, column := range columns {
			last := int64(0)
			for i := range b[name] {
				v := int64(*column(&b[name][i]))
				data = binary.AppendVarint(data, v-last)
				last = v
			}
		}
		line = append(binary.AppendUvarint(line[:0], uint64(len(name))), name...)
		line = append(binary.AppendUvarint(line, uint64(len(data))), data...)
		if _, err := w.Write(line); err != nil {
			return nil, err
		}
	}
	err = w.Close()
	return packed.Bytes(), err
}

// maxBlock bounds what a block has when it is unpacked, in bytes.
const maxBlock = 64 << 20

var errDamaged = errors.New("a block cannot be read")

// decode reads the programs that are wanted.
func decode(packed []byte, wanted func(name string) bool) (block, error) {
	data, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), maxBlock))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	part := func() ([]byte, bool) {
		n, size := binary.Uvarint(data)
		if size <= 0 || n > uint64(len(data)-size) {
			return nil, false
		}
		p := data[size : size+int(n)]
		data = data[size+int(n):]
		return p, true
	}
	b := block{}
	for len(data) > 0 {
		name, ok := part()
		values, more := part()
		if !ok || !more {
			return nil, errDamaged
		}
		if !wanted(string(name)) {
			continue
		}
		steps := b.of(string(name))
		for _, column := range columns {
			last := int64(0)
			for i := range steps {
				v, size := binary.Varint(values)
				if size <= 0 {
					return nil, errDamaged
				}
				values = values[size:]
				last += v
				*column(&steps[i]) = uint32(last)
			}
		}
	}
	return b, nil
}
