package ini

import "strconv"

// Position is a location in a configuration file. Lines count from 1, and line 0 means the whole file.
type Position struct {
	File string `json:"File"`
	Line int    `json:"Line"`
}

// String returns "file:line", or the file alone when there is no line.
func (p Position) String() string {
	if p.Line == 0 {
		return p.File
	}
	return p.File + ":" + strconv.Itoa(p.Line)
}

// Value is the unexpanded text of an option, together with its position.
type Value struct {
	Text string
	Pos  Position
}
