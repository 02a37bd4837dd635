package top

import (
	"context"
	"errors"

	tea "charm.land/bubbletea/v2"
)

// Process is one row of the view.
type Process struct {
	// Node is the nick of the node, and Name is the name of the process as the command status prints it.
	Node, Name string
	// CPU is in percent, and Memory is in bytes. The view uses both only for sorting.
	CPU, Memory float64
	// Cells holds the texts of the row for Backend.FormatTable.
	Cells []string
}

// usage returns the value by which the sort key "cpu" or "memory" orders the process.
func (p Process) usage(sortKey string) float64 {
	if sortKey == "memory" {
		return p.Memory
	}
	return p.CPU
}

// Backend connects the view to a daemon. The view may call its methods concurrently.
//
// The four actions return lines that the view shows in place of the table, or nil if there is nothing to show.
type Backend interface {
	// List returns the current processes.
	List() ([]Process, error)
	// FormatTable returns a header line and a line for each process. The lines must be safe for a terminal.
	FormatTable(list []Process) []string
	// Stop stops the process.
	Stop(p Process) []string
	// Restart restarts the process.
	Restart(p Process) []string
	// Log returns the end of the standard output of the process.
	Log(p Process) []string
	// Explain returns the reason why the process is in its state.
	Explain(p Process) []string
}

// Run shows the view on the terminal, beginning with the processes in initial, until the user quits. It returns
// context.Canceled if an interrupt signal ends the view.
func Run(ctx context.Context, backend Backend, initial []Process) error {
	_, err := tea.NewProgram(newLiveView(backend, initial), tea.WithContext(ctx)).Run()
	if errors.Is(err, tea.ErrInterrupted) {
		return context.Canceled
	}
	return err
}

// Snapshot returns the table that Run would show first, for output that is not a terminal.
func Snapshot(backend Backend, list []Process) []string {
	return backend.FormatTable(newLiveView(backend, list).visibleProcesses())
}

func newLiveView(backend Backend, list []Process) *liveView {
	return &liveView{backend: backend, all: list, sortKey: "cpu"}
}
