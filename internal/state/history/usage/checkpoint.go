package usage

// checkpointLevel is the level of checkpoint blocks. Each holds, in its first steps, one ten-minute period that
// is not merged into the other levels yet, and has the number of that period.
const checkpointLevel = 2

// writeCheckpoint appends the unmerged values without reading the file. Each checkpoint replaces the earlier
// one for the same period.
func (s *store) writeCheckpoint(recent map[int64]periodData) error {
	var changed [][]byte
	for number, programs := range recent {
		b := block{}
		for name, steps := range programs {
			copy(b.stepsFor(name)[:], steps[:])
		}
		line, err := b.line(blockID{level: checkpointLevel, number: number})
		if err != nil {
			return err
		}
		changed = append(changed, line)
	}
	return s.file.Write(changed...)
}

// readCheckpoints returns the periods that a killed daemon had not merged yet.
func (s *store) readCheckpoints() map[int64]periodData {
	recent := map[int64]periodData{}
	for at, data := range s.readEncoded(func(at blockID) bool { return at.level == checkpointLevel }) {
		if at.level != checkpointLevel {
			continue
		}
		b, _ := decode(data, func(string) bool { return true }) // A damaged block is empty.
		recent[at.number] = periodData{}
		for name, steps := range b {
			recent[at.number][name] = new([periodSteps]slot(steps[:periodSteps]))
		}
	}
	return recent
}
