package kubernetes

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// operation is a request to get, create or update a Lease.
type operation struct {
	method, namespace, name string
	// manager names its sender in managedFields.
	manager string
	// exact means that its sender has [exactBodies].
	exact bool
	// contentType is the media type of its body, or "" if the header is malformed.
	contentType string
	// accepts is its header Accept.
	accepts string
	// key names the Lease as a lock: lease/NAMESPACE/NAME.
	key string
	// lease is nil for a get.
	lease *lease
	// badRequest is why the server refuses it before looking at the store, or "".
	badRequest string
	// received is the date of the node that has taken the request.
	received time.Time
}

// parseOperation returns an error for a request that is not simulated.
func parseOperation(request *http.Request, body []byte) (op operation, err error) {
	errOther := errors.New("only get, create and update of a Lease are served")
	path, query := leasePath.FindStringSubmatch(request.URL.Path), request.URL.Query()
	if path == nil || query.Has("watch") || query.Has("dryRun") || query.Get("resourceVersion") != "" {
		return op, errOther
	}
	op.method, op.namespace, op.accepts = request.Method, path[1], cmp.Or(request.Header.Get("Accept"), "*/*")
	op.manager, op.contentType = managerOf(request), contentTypeOf(request)
	name := path[2]
	switch {
	case op.method == http.MethodGet && name != "":
	case op.method == http.MethodPut && name != "", op.method == http.MethodPost && name == "":
		if op.lease, err = decodeLease(body); err != nil {
			return op, err
		}
		switch op.badRequest = op.lease.malformed; {
		case op.lease.name == "":
			return op, errors.New("want a metadata.name")
		case name == "":
			name = op.lease.name
		case name != op.lease.name && op.badRequest == "":
			op.badRequest = fmt.Sprintf("the name of the object (%s) does not match the name on the URL (%s)", op.lease.name, name)
		}
		if op.lease.namespace != "" && op.lease.namespace != op.namespace && op.lease.malformed == "" {
			op.badRequest = "the namespace of the provided object does not match the namespace sent on the request"
		}
	default:
		return op, errOther
	}
	op.name, op.key = name, "lease/"+op.namespace+"/"+name
	return op, nil
}

// bodyTypes holds the media types that the server accepts for a create or an update.
var bodyTypes = []string{jsonType, "application/yaml", protobufType}

func contentTypeOf(request *http.Request) string {
	mediaType, _, err := mime.ParseMediaType(cmp.Or(request.Header.Get("Content-Type"), jsonType))
	if err != nil {
		return ""
	}
	return mediaType
}

// hasWrongType reports whether a write is refused for its Content-Type.
func (op operation) hasWrongType() bool {
	return op.exact && !slices.Contains(bodyTypes, op.contentType)
}

// managerOf returns the name of a writer in managedFields.
func managerOf(request *http.Request) string {
	product, _, _ := strings.Cut(request.UserAgent(), "/")
	return cmp.Or(request.URL.Query().Get("fieldManager"), product, "unknown")
}

// wantsPretty reports whether a request asks for indented JSON, or comes from a client that gets it by default.
func wantsPretty(request *http.Request) bool {
	if value := request.URL.Query().Get("pretty"); value != "" {
		pretty, _ := strconv.ParseBool(value) // Any other value is false.
		return pretty
	}
	agent := request.UserAgent()
	return strings.HasPrefix(agent, "curl") || strings.HasPrefix(agent, "Wget") || strings.HasPrefix(agent, "Mozilla")
}

type response struct {
	code            int
	mediaType, body string
	// summary is the response in a timeline.
	summary string
	// status stands for the body of an error.
	status *status
}

// store holds the Leases of one node by key. A write replaces the pointer.
type store map[string]*lease

// newest returns the highest version, or 0.
func (s store) newest() (version int64) {
	for _, l := range s {
		version = max(version, l.index)
	}
	return version
}

// apply executes an operation. A write gets index as its resourceVersion.
func (s store) apply(op operation, index int64) response {
	current := s[op.key]
	updates := current != nil && op.method == http.MethodPut
	switch {
	case op.lease == nil && current == nil:
		return failureOf(op.name, http.StatusNotFound, "NotFound", "%s not found")
	case op.lease == nil:
		return s.respond(op, http.StatusOK, fmt.Sprintf("holder=%q", current.holder))
	case op.hasWrongType():
		return failure(http.StatusUnsupportedMediaType, "UnsupportedMediaType",
			"the body of the request was in an unknown format - accepted media types include: "+strings.Join(bodyTypes, ", "))
	case op.badRequest != "":
		return failure(http.StatusBadRequest, "BadRequest", op.badRequest)
	case op.method == http.MethodPut && op.lease.uid != "" && op.lease.uid != orZero(current).uid:
		return conflict(op.name, fmt.Sprintf("StorageError: invalid object, Code: 4, Key: /registry/leases/%s/%s, ResourceVersion: 0, "+
			"AdditionalErrorMsg: Precondition failed: UID in precondition: %s, UID in object meta: %s",
			op.namespace, op.name, op.lease.uid, orZero(current).uid))
	case updates && op.lease.version == "":
		return invalid(resource, op.name, invalidValue("metadata.resourceVersion", 0, "must be specified for an update"))
	case updates && op.lease.version != current.version:
		return conflict(op.name, "the object has been modified; please apply your changes to the latest version and try again")
	case op.lease.invalid() != nil:
		return invalid("Lease", op.name, op.lease.invalid()...)
	case op.method == http.MethodPost && op.lease.version != "":
		return failure(http.StatusInternalServerError, "", "resourceVersion should not be set on objects to be created")
	case current == nil: // For Leases, an update creates a missing object too.
	case !updates:
		return alreadyExists(op.lease)
	}
	stored := *op.lease
	stored.managed = managedAfter(op, current)
	if updates && stored.content == current.content && (!op.exact || haveSameOwners(stored.managed, current.managed)) {
		return s.respond(op, http.StatusOK, "OK (unchanged)") // It keeps its version, so it excludes no rival's update.
	}
	stored.index, stored.version, stored.updated = index, strconv.FormatInt(index, 10), op.received
	s[op.key] = &stored
	if current == nil {
		stored.uid, stored.created = newUID(stored.version), op.received
		return s.respond(op, http.StatusCreated, "Created")
	}
	stored.uid, stored.created = current.uid, current.created
	return s.respond(op, http.StatusOK, "OK")
}

func (s store) respond(op operation, code int, summary string) response {
	l := s[op.key]
	if op.exact && l.object != nil {
		return response{code: code, mediaType: jsonType, body: l.exactJSON(op.namespace), summary: summary}
	}
	body, err := l.encode(op.namespace, l)
	if err != nil {
		return failure(http.StatusInternalServerError, "InternalError", err.Error())
	}
	return response{code: code, mediaType: l.mediaType, body: body, summary: summary}
}

// newUID returns a UUID that is the same on each node and, like a real one, tells nothing of the order of creation.
func newUID(version string) string {
	h := fmt.Sprintf("%x", sha256.Sum256([]byte(version)))
	return h[:8] + "-" + h[8:12] + "-4" + h[13:16] + "-8" + h[17:20] + "-" + h[20:32]
}
