package check

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
)

// checkCertificates warns if the node or CA certificate is missing, unreadable, expired or overdue for renewal.
func (p *checker) checkCertificates(cfg *config.Config) {
	dir := statedir.Current(cfg)
	for _, name := range []string{certs.NodeCert, certs.AuthorityCert} {
		begin, end, err := certs.Validity(filepath.Join(dir, name))
		text := ""
		switch remaining := time.Until(end); {
		case errors.Is(err, fs.ErrNotExist):
			text = fmt.Sprintf("there is no %s in %s, so the node cannot take part in its cluster: "+
				"run supvisors join to get a certificate", name, dir)
		case err != nil:
			text = err.Error()
		case remaining <= 0:
			text = fmt.Sprintf("%s in %s expired on %s: it is renewed when a node with %s is reachable", name, dir,
				end.Format(time.DateTime), certs.AuthorityKey)
		// Certificates are normally renewed when a third of their lifetime remains.
		case remaining < end.Sub(begin)/4:
			text = fmt.Sprintf("%s in %s expires on %s, and was not renewed: "+
				"make sure that a node with %s is reachable", name, dir,
				end.Format(time.DateTime), certs.AuthorityKey)
		}
		if text != "" {
			p.report(slog.LevelWarn, cfg.SupvisorsProblem("cluster_identity", text).String())
			return
		}
	}
}
