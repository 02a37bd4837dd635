package ops

// CommitHeader carries the Git commit of an upload; see git.ParseHeader.
const CommitHeader = "Supvisors-Commit"

// IgnoredHeader carries the SHA-256 of the list of paths that an app's upload lacks because Git ignores them. With a
// signature, the node returns that of the version in use, or NoBase. The paths themselves stay on the client.
const IgnoredHeader = "Supvisors-Ignored"

// These names belong to the upload of a delta. The client gets the signature of a kept version, the base, and then
// sends the delta in place of the archive. The fault NO_FILE asks for the whole archive.
const (
	// SignatureSuffix is appended to the URL path of an upload to request the signature with GET.
	SignatureSuffix = "/signature"
	// PackedParameter, if true, requests a signature that suits an upload which the client packs itself.
	PackedParameter = "packed"
	// BaseHeader accompanies the signature. It has the SHA-256 of the kept archive, an ID of the same form for a
	// repacked copy of it, or NoBase.
	BaseHeader = "Supvisors-Base"
	// NoBase means that the node keeps no version.
	NoBase = "none"
	// BaseParameter repeats the value of BaseHeader, and marks the body as a delta.
	BaseParameter = "base"
	// RepackedParameter is the SHA-256 of the user's archive, if the client has repacked it.
	RepackedParameter = "repacked_from"
)
