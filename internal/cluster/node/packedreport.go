package node

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
)

// packedReport is the form in which a node sends its Report. In most clusters every node declares every program and
// runs few of them, so most of a node's processes differ only in their names.
type packedReport struct {
	// Report.Processes is empty, because Series replaces it.
	cluster.Report
	Series []processSeries `json:"process_series,omitempty"`
}

// processSeries holds consecutive processes that have the same status.
type processSeries struct {
	First  cluster.ProcessInfo `json:"first"`
	Others []processName       `json:"others,omitempty"`
}

// processName names a process of a series. Group and Program are empty if the previous process has the same value.
type processName struct {
	Group   string `json:"group,omitempty"`
	Name    string `json:"name"`
	Program string `json:"program,omitempty"`
	Index   int    `json:"index,omitempty"`
}

// nameAfter returns the name of p for a series in which p follows previous.
func nameAfter(previous, p *cluster.ProcessInfo) processName {
	name := processName{Name: p.Name, Index: p.Index}
	if p.Group != previous.Group {
		name.Group = p.Group
	}
	if p.Program != previous.Program {
		name.Program = p.Program
	}
	return name
}

// rename returns the status of the previous process under this name.
func (n processName) rename(previous cluster.ProcessInfo) cluster.ProcessInfo {
	previous.Group = cmp.Or(n.Group, previous.Group)
	previous.Name = n.Name
	previous.Program = cmp.Or(n.Program, previous.Program)
	previous.Index = n.Index
	return previous
}

func encodeReport(report cluster.Report) ([]byte, error) {
	packed := packedReport{Report: report}
	packed.Processes = nil
	for i, p := range report.Processes {
		if i > 0 {
			previous := &report.Processes[i-1]
			if name := nameAfter(previous, &p); name.rename(*previous) == p {
				series := &packed.Series[len(packed.Series)-1]
				series.Others = append(series.Others, name)
				continue
			}
		}
		packed.Series = append(packed.Series, processSeries{First: p})
	}
	return json.Marshal(packed)
}

func decodeReport(data []byte) (cluster.Report, error) {
	var packed packedReport
	if err := json.Unmarshal(data, &packed); err != nil {
		return cluster.Report{}, err
	}
	report := packed.Report
	for _, series := range packed.Series {
		p := series.First
		report.Processes = append(slices.Grow(report.Processes, 1+len(series.Others)), p)
		for _, name := range series.Others {
			p = name.rename(p)
			report.Processes = append(report.Processes, p)
		}
	}
	return report, nil
}
