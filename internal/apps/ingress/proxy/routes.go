package proxy

import (
	"cmp"
	"encoding/hex"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process/domain"
)

const challengePrefix = "/.well-known/acme-challenge/"

// routes is a [route.Table] that is arranged for lookups. It is immutable, apart from the loads.
type routes struct {
	isDrained  bool
	unserved   []string // host names
	unrouted   []string // host names
	held       []string // host names
	appCount   int
	sites      map[string][]*location // by name or wildcard, with the longest path first
	local      map[string]*replica    // by name
	peers      map[string]*route.Peer // by node
	loads      map[processID]*load
	challenges map[resource]string
	// replaced is closed when other routes have taken the place of these.
	replaced chan struct{}
}

// A location is a name and a path, with the replicas that serve it. These belong to two programs while a roll-out
// moves the entry from one to the other.
type location struct {
	path     string
	isPlain  bool
	program  *route.Program
	replicas []*replica
	// redirectTo is the name to which all requests are redirected, or "". Such a location has no replicas.
	redirectTo string
}

type replica struct {
	route.Replica
	program *route.Program
	peer    *route.Peer // nil on this node
	// urlHost is the key of the transport's idle connections. On this node, it is also the address.
	urlHost string
	load    *load
}

// processID identifies a run of a replica from one table to the next.
type processID struct {
	node, name string
	pid        int
}

type programID struct{ app, name string }

func idOf(p *route.Program) programID { return programID{app: p.App, name: p.Name} }

// newRoutes arranges a table. Replicas that are also in the previous routes keep their load.
func newRoutes(table route.Table, previous *routes) *routes {
	rs := &routes{
		isDrained:  table.IsDrained,
		unserved:   table.UnservedNames,
		unrouted:   table.UnroutedNames,
		held:       table.HeldRedirects,
		sites:      map[string][]*location{},
		local:      map[string]*replica{},
		peers:      map[string]*route.Peer{},
		loads:      map[processID]*load{},
		challenges: map[resource]string{},
		replaced:   make(chan struct{}),
	}
	for _, peer := range table.Peers {
		rs.peers[peer.Node] = &peer
	}
	for _, c := range table.Challenges {
		rs.challenges[resource{name: c.Name, path: challengePrefix + c.Token}] = c.Response
	}
	for _, name := range table.ReservedNames() {
		rs.sites[name] = nil
	}
	apps := map[string]bool{}
	for _, program := range table.Programs {
		apps[program.App] = true
		for _, entry := range program.Entries {
			rs.addLocation(entry, &program)
		}
		for _, r := range program.Replicas {
			rs.addReplica(&replica{Replica: r, program: &program}, table.Node, previous)
		}
	}
	for _, program := range table.Programs {
		rs.addUnreachableLocations(&program)
	}
	rs.appCount = len(apps)
	for _, locations := range rs.sites {
		slices.SortFunc(locations, func(a, b *location) int { return cmp.Compare(len(b.path), len(a.path)) })
	}
	return rs
}

func (rs *routes) addReplica(r *replica, localNode string, previous *routes) {
	if r.Node == localNode {
		r.urlHost = "127.0.0.1:" + strconv.Itoa(r.Port)
		rs.local[r.Name] = r
	} else {
		r.peer = rs.peers[r.Node]
		if r.peer == nil || r.peer.IsLost || len(r.peer.Key) == 0 {
			return
		}
		r.urlHost = hex.EncodeToString(r.peer.Key)
	}
	id := processID{node: r.Node, name: r.Name, pid: r.PID}
	r.load = cmp.Or(previous.loads[id], &load{})
	rs.loads[id] = r.load
	if len(r.Entries) == 0 {
		r.Entries = r.program.Entries
	}
	for _, entry := range r.Entries {
		l := rs.addLocation(entry, r.program)
		if l != nil && entry.RedirectTo == "" {
			l.replicas = append(l.replicas, r)
		}
	}
}

// addUnreachableLocations adds the entries that only unreachable replicas have, so that their requests wait instead of
// getting 404. These entries may be outdated, so they never change an existing location.
func (rs *routes) addUnreachableLocations(program *route.Program) {
	for _, entry := range program.AllEntries() {
		if !slices.ContainsFunc(rs.sites[entry.Name], func(l *location) bool { return l.path == entry.Path }) {
			rs.addLocation(entry, program)
		}
	}
}

// addLocation returns the location of an entry, or nil if its name belongs to another app.
func (rs *routes) addLocation(entry domain.Entry, program *route.Program) *location {
	site := rs.sites[entry.Name]
	if len(site) > 0 && site[0].program.App != program.App {
		return nil
	}
	for _, l := range site {
		if l.path != entry.Path {
			continue
		}
		// A redirect never replaces an existing location. Another version may still serve the name, or the two versions
		// may redirect their names to each other.
		if entry.RedirectTo != "" {
			return l
		}
		if l.redirectTo != "" {
			*l = location{path: entry.Path, program: program}
		}
		// Browsers cache redirects, so the ingress redirects to HTTPS only when all versions require HTTPS.
		l.isPlain = l.isPlain || entry.IsPlain
		if l.program.IsDown {
			l.program = program
		}
		return l
	}
	l := &location{path: entry.Path, isPlain: entry.IsPlain, program: program, redirectTo: entry.RedirectTo}
	rs.sites[entry.Name] = append(site, l)
	return l
}

// siteOf returns the name or the wildcard whose entries apply to a resource.
func (rs *routes) siteOf(res resource) string { return domain.Match(rs.sites, res.name) }

// find returns the location with the longest path that contains the resource, or nil.
func (rs *routes) find(res resource) *location {
	for _, l := range rs.sites[rs.siteOf(res)] {
		if res.isBelow(l.path) {
			return l
		}
	}
	return nil
}

func (r *replica) isLocal() bool { return r.peer == nil }

func (r *replica) isSuspected() bool { return !r.isLocal() && r.peer.IsSuspected }

func (r *replica) serves(res resource) bool {
	return slices.ContainsFunc(r.Entries, func(e domain.Entry) bool {
		return (e.Name == res.name || e.Name == domain.WildcardOf(res.name)) && res.isBelow(e.Path)
	})
}

// responseTimeout is longer for a hop, so that the replica's own ingress notices a timeout first, and counts it.
func (r *replica) responseTimeout() time.Duration {
	if r.isLocal() {
		return r.program.RequestTimeout
	}
	return r.program.RequestTimeout + connectTimeout + time.Second
}

// A resource is the host name and the path of a request, in the form that entries have.
type resource struct{ name, path string }

func newResource(host, urlPath string) resource {
	name, _, _ := strings.Cut(host, ":")
	return resource{name: normalizeName(name), path: path.Clean(cmp.Or(urlPath, "/"))}
}

func normalizeName(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }

// isBelow reports whether prefix matches whole segments of the path.
func (res resource) isBelow(prefix string) bool {
	rest, ok := strings.CutPrefix(res.path, prefix)
	return ok && (rest == "" || rest[0] == '/')
}
