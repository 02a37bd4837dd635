package caller

import "context"

type verifierKey struct{}

// WithVerifier returns a context in which [IsVerified] calls isVerified. The check is a function because it may have
// to ask the kernel for the owner of a connection, and few requests need the result.
func WithVerifier(ctx context.Context, isVerified func() bool) context.Context {
	return context.WithValue(ctx, verifierKey{}, isVerified)
}

// IsVerified reports whether the caller has logged in, or is root or the daemon's user on this host. Only verified
// callers may read the files of the host or obtain credentials.
func IsVerified(ctx context.Context) bool {
	if isVerified, ok := ctx.Value(verifierKey{}).(func() bool); ok {
		return isVerified()
	}
	return !From(ctx).Anonymous
}

// IsAuthenticated reports whether the caller has logged in, or is root or the daemon's user on the Unix socket. Unlike
// [IsVerified], it is false for root and the daemon's user on a TCP port that requires no login.
func IsAuthenticated(ctx context.Context) bool {
	return !From(ctx).Anonymous && IsVerified(ctx)
}
