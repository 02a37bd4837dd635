package dependency

import "github.com/supvisors/supvisors/internal/process"

// A Run is one child of a process on one node.
type Run struct {
	Node    string           `json:"node"` // Node is the nick of the node.
	Process process.Namespec `json:"process"`
	PID     int              `json:"pid"`
}

// A Use says that one run needs another because of depends_on or restart_with.
type Use struct{ Dependent, Dependency Run }

// Waves divides a list into the waves in which its elements stop: each element is in a later wave than its dependents.
// Waves ignores dependents that are not in the list, and one link of each cycle. A wave keeps the order of the list.
func Waves[T comparable](list []T, dependents map[T][]T) (waves [][]T) {
	const unvisited, entered = -2, -1
	waveOf := make(map[T]int, len(list))
	for _, element := range list {
		waveOf[element] = unvisited
	}
	var visit func(T) int
	visit = func(element T) int {
		if waveOf[element] == unvisited {
			waveOf[element] = entered
			wave := 0
			for _, dependent := range dependents[element] {
				if _, isListed := waveOf[dependent]; isListed {
					wave = max(wave, visit(dependent)+1)
				}
			}
			waveOf[element] = wave
		}
		return waveOf[element]
	}
	for _, element := range list {
		wave := visit(element)
		for len(waves) <= wave {
			waves = append(waves, nil)
		}
		waves[wave] = append(waves[wave], element)
	}
	return waves
}
