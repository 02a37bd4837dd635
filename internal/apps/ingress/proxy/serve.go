package proxy

import (
	"net/http"
	"slices"
	"strings"
)

// upPath is the health check for load balancers.
const upPath = "/.well-known/supvisors/up"

// ServeHTTP serves a request from a client.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	x := p.beginExchange(w, r)
	defer x.end()
	x.origin = originOf(r, p.config.TrustedProxies)

	routes := p.balancer.routes.Load()
	challenge, isChallenge := routes.challenges[x.resource]
	location := routes.find(x.resource)
	isHeld := x.isRedirectHeld(routes, location)
	switch {
	case x.resource.path == upPath && (routes.isDrained || slices.Contains(routes.unserved, routes.siteOf(x.resource))):
		x.answerStatus(http.StatusServiceUnavailable)
	case x.resource.path == upPath:
		x.answerStatus(http.StatusOK)
	case isChallenge:
		x.answer(http.StatusOK, challenge)
	case isSelfSigned(r):
		w.Header().Set("Connection", "close") // The next connection may get the real certificate.
		x.answerStatus(http.StatusMisdirectedRequest)
	case location == nil && slices.Contains(routes.unrouted, routes.siteOf(x.resource)):
		x.answerStatus(http.StatusServiceUnavailable)
	case location == nil:
		x.answerStatus(http.StatusNotFound)
	case !isForwardable(r):
		x.answerStatus(http.StatusBadRequest)
	case location.redirectTo != "" && !isHeld:
		x.redirectToName(routes, location)
	case x.origin.scheme == "http" && p.config.HasHTTPS && !location.isPlain:
		target := *r.URL
		keepRawPath(&target)
		w.Header().Set("Location", "https://"+x.resource.name+target.RequestURI())
		x.answerStatus(http.StatusPermanentRedirect)
	case isHeld:
		x.forwardInPlaceOf(routes, location.redirectTo)
	default:
		x.program = location.program
		x.forward(routes.appCount)
	}
}

// ServeHop serves a request from the ingress of another node. Its server speaks HTTP/1.1 with [Proxy.HopTLSConfig],
// keeps idle connections for at least 5 s, and allows larger heads than clients may send.
func (p *Proxy) ServeHop(w http.ResponseWriter, r *http.Request) {
	x := p.beginExchange(w, r)
	defer x.end()
	x.isHop = true
	x.origin = origin{address: r.Header.Get(forwardedFor), scheme: r.Header.Get(forwardedProto)}

	routes := p.balancer.routes.Load()
	x.replica = routes.local[r.Header.Get(replicaHeader)]
	location := routes.find(x.resource)
	if x.isRedirectHeld(routes, location) {
		x.resource.name, location = location.redirectTo, nil
	}
	switch {
	case r.TLS == nil || p.verifyPeer(*r.TLS) != nil: // The peer may have left the cluster since its handshake.
		w.Header().Set("Connection", "close")
		x.fail(&failure{kind: unreachable, cause: errUnknownKey.Error()})
	case location != nil && location.redirectTo != "": // The peer's table may not have the redirect yet.
		x.redirectToName(routes, location)
	case x.replica == nil || !x.replica.serves(x.resource):
		x.fail(&failure{kind: unavailable, cause: "the replica does not serve this domain"})
	default:
		x.program = x.replica.program
		x.sendContinueOnRead()
		x.forward(routes.appCount)
	}
}

// These headers are the hop's protocol. Neither clients nor replicas can set them.
const (
	// replicaHeader names the replica that the entry has chosen.
	replicaHeader = "Supvisors-Hop-Replica"
	// failureHeader marks a response that is not the replica's. It has a failureKind, a space, and the quoted cause.
	failureHeader = "Supvisors-Hop-Failure"
)

func parseFailureHeader(value string) *failure {
	kind, cause, _ := strings.Cut(value, " ")
	return &failure{kind: failureKind(kind), cause: cause}
}
