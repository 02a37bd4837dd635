package usage

// checkpointLevel is the level of the blocks that hold a portion which is not merged into the other levels yet. The
// number of such a block is that of its portion, which fills its first steps. Earlier releases ignore this level.
const checkpointLevel = 2

// writeCheckpoint writes recent as it is, without reading the file. It replaces an earlier checkpoint of each portion.
func (s *store) writeCheckpoint(recent map[int64]news) error {
	var changed [][]byte
	for number, programs := range recent {
		b := block{}
		for name, steps := range programs {
			copy(b.of(name)[:], steps[:])
		}
		line, err := b.line(place{level: checkpointLevel, number: number})
		if err != nil {
			return err
		}
		changed = append(changed, line)
	}
	return s.file.Write(changed...)
}

// readCheckpoints returns the portions that a killed daemon has not merged.
func (s *store) readCheckpoints() map[int64]news {
	recent := map[int64]news{}
	for at, data := range s.packed(func(at place) bool { return at.level == checkpointLevel }) {
		if at.level != checkpointLevel {
			continue
		}
		b, _ := decode(data, func(string) bool { return true }) // A damaged block is empty.
		recent[at.number] = news{}
		for name, steps := range b {
			recent[at.number][name] = new([portion]slot(steps[:portion]))
		}
	}
	return recent
}
