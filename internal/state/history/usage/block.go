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

// A slot holds the usage of one program during one time step.
type slot struct {
	// cpu is the load in hundredths of a percent of one core, plus one. Zero means not measured.
	cpu    uint32
	memory uint32 // memory is the memory use in KiB.
	up     uint32 // up is the uptime in milliseconds.
	missed uint32 // missed is the unplanned downtime in milliseconds.
	// cpuExcess and memoryExcess say how far the highest measurement of the step lies above cpu and memory, which are
	// means. They are 0 in a step of one minute, and in the data of earlier releases.
	cpuExcess, memoryExcess uint32
}

// add merges o, which covers the same time step, into s. The argument step is the length of the step in
// milliseconds.
func (s *slot) add(o slot, step uint32) {
	s.up = min(s.up+o.up, step)
	s.missed = min(s.missed+o.missed, step-s.up)
	if o.cpu > 0 {
		s.cpu = o.cpu
		s.memory = o.memory
	}
}

// aggregate combines several steps into one slot. It sums the times, and keeps the mean and the peak of CPU and memory.
func aggregate(steps []slot) (all slot) {
	var cpu, memory, measured uint64
	var peakCPU, peakMemory uint32
	for _, s := range steps {
		all.up += s.up
		all.missed += s.missed
		if s.cpu > 0 {
			measured++
			cpu += uint64(s.cpu)
			memory += uint64(s.memory)
			peakCPU = max(peakCPU, s.cpu)
			peakMemory = max(peakMemory, s.memory)
		}
	}
	if measured > 0 {
		all.cpu = uint32(cpu / measured)
		all.memory = uint32(memory / measured)
		all.cpuExcess = peakCPU - all.cpu
		all.memoryExcess = peakMemory - all.memory
	}
	return all
}

// slots is the number of time steps in a block.
const slots = 60

// A block holds the usage during consecutive time steps, by program name.
type block map[string]*[slots]slot

// stepsFor returns the steps of a program, adding them if necessary. If the block already has maxPrograms
// programs, the new steps are not stored in it.
func (b block) stepsFor(name string) *[slots]slot {
	steps := b[name]
	if steps == nil {
		steps = &[slots]slot{}
		if len(b) < maxPrograms {
			b[name] = steps
		}
	}
	return steps
}

// columns lists the slot fields in the order in which they are encoded. Each value is stored as the difference
// from the previous step, which compresses well because most programs have steady usage.
var columns = [...]func(*slot) *uint32{
	func(s *slot) *uint32 { return &s.cpu },
	func(s *slot) *uint32 { return &s.memory },
	func(s *slot) *uint32 { return &s.up },
	func(s *slot) *uint32 { return &s.missed },
	func(s *slot) *uint32 { return &s.cpuExcess },
	func(s *slot) *uint32 { return &s.memoryExcess },
}

// requiredColumns is the number of columns that every stored block has. Those of earlier releases have no more.
const requiredColumns = 4

// encode serializes and compresses a block. Each program contributes its name and its columns, both prefixed
// with their length.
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

// maxBlock bounds the decompressed size of a block in bytes.
const maxBlock = 64 << 20

var errDamaged = errors.New("the stored resource usage is damaged: a block cannot be read")

// decode decompresses a block and returns the programs whose names wanted accepts.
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
		steps := b.stepsFor(string(name))
		for n, column := range columns {
			if n == requiredColumns && len(values) == 0 {
				break
			}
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
