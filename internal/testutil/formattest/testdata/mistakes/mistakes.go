// Package mistakes has one example of each mistake that TestRules expects the analysis to find.
package mistakes

import "encoding/json"

type kind int

const (
	First kind = iota
	Second
	Third kind = 2
)

type outer struct {
	Direct     int
	OnlyOption int              `json:",omitempty"`
	Kind       kind             `json:"kind"`
	Items      map[string]*item `json:"items"`
	Ignored    int              `json:"-"`
	private    int
	inner
}

type inner struct{ Embedded int }

type item struct{ InMap int }

type stored struct{ ViaInterface int }

type loaded struct{ Generic int }

type neverEncoded struct{ Free int }

type saver interface{ save(value any) }

type folder struct{}

func (folder) save(value any) { json.Marshal(value) }

func load[T any](data []byte) (value T) {
	json.Unmarshal(data, &value)
	return value
}

func use(s saver) {
	json.Marshal(outer{})
	s.save(&stored{})
	load[loaded](nil)
}
