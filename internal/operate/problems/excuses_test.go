package problems

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

func TestExcuseEndsWithoutAReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3)
		c.change(func() {
			c.inView = []doctor.Problem{{Check: doctor.Missing, Name: "web", Grace: doctor.DefaultGrace}}
			c.nodes[2].own = []doctor.Problem{{Check: doctor.Disk, Grace: doctor.DefaultGrace}}
		})
		c.expect(c.nodes[1].Refresh(t.Context()), "n0:")
		time.Sleep(doctor.DefaultGrace + time.Hour)
		c.expect(c.nodes[1].Refresh(t.Context()), "n0: missing/web// disk//n2/")
	})
}
