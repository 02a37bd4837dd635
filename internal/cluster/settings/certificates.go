package settings

// Certificates is the application whose secrets are the certificates of domains, with their orders and accounts. Its
// name is invalid for an app, so no program gets these secrets, no user can list them, and no undeploy removes them.
// They have the kind Secret, because that is the only kind that is sealed and hidden.
const Certificates = "ingress:acme"

// OwnCertificate is the secret of an app that holds the user's own chain and key. Only the ingress gets it.
const OwnCertificate = "SUPVISORS_CERTIFICATE"

// Of returns the part of the Set that belongs to one application.
func (s Set) Of(application string) Set {
	return Set{byApplication: map[string]map[Key]Record{application: s.byApplication[application]}, clock: s.clock}
}
