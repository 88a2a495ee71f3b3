package kubernetes

import (
	"cmp"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/pb"
	"locksim/internal/harness/protocol/raftconn"
)

// This file checks a request for a Lease against declared.go.

// schema gives the fields of generated.proto the names that they have in JSON.
var schema = pb.Schema{
	"envelope": {1: "typeMeta", 2: "Lease", 3: "contentEncoding", 4: "contentType"},
	"Lease":    {1: "metadata", 2: "spec"},
	"metadata": {1: "name", 2: "generateName", 3: "namespace", 4: "selfLink", 5: "uid", 6: "resourceVersion", 7: "generation",
		8: "creationTimestamp", 9: "deletionTimestamp", 10: "deletionGracePeriodSeconds", 11: "labels", 12: "annotations",
		13: "ownerReferences", 14: "finalizers", 17: "managedFields"},
	"spec": {1: "holderIdentity", 2: "leaseDurationSeconds", 3: "acquireTime", 4: "renewTime", 5: "leaseTransitions", 6: "strategy",
		7: "preferredHolder"},
}

// initialNamespaces are in every cluster.
var initialNamespaces = []string{"default", "kube-node-lease", "kube-public", "kube-system"}

// checkInput is for a request that is served.
func (c *conn) checkInput(r *evidence.Request, request *http.Request, body []byte, op operation) {
	use, query, l := declared.Use{Client: c.Client, Request: r}, request.URL.Query(), op.lease
	parameters.Check(use, slices.Sorted(maps.Keys(query))...)
	headers.Check(use, slices.Sorted(maps.Keys(request.Header))...)
	_, err := time.ParseDuration(cmp.Or(query.Get("timeout"), "0"))
	values.CheckIf(err != nil, use, "timeout")
	accepted := cmp.Or(request.Header.Get("Accept"), jsonType)
	values.CheckIf(!servedType.MatchString(accepted) || otherFormat.MatchString(accepted), use, "Accept")
	if l == nil {
		return
	}
	if op.hasWrongType() {
		behaviours.Check(use, wrongType)
		return
	}
	values.CheckIf(request.Header.Get("Content-Type") != "" && op.contentType != l.mediaType, use, "Content-Type")
	values.CheckIf(!slices.Contains([]string{"", "Ignore", "Warn", "Strict"}, query.Get("fieldValidation")), use, "fieldValidation")
	values.CheckIf(!manager.MatchString(query.Get("fieldManager")), use, "fieldManager")
	isValid := namespaceName.MatchString(op.namespace)
	behaviours.CheckIf(!isValid, use, invalidNamespace)
	behaviours.CheckIf(isValid && !slices.Contains(initialNamespaces, op.namespace), use, ownNamespace)
	behaviours.CheckIf(l.version != "" && !c.cluster.versions[sentVersion{c.Client.Process().Name(), l.version}], use, inventedVersion)
	checkMetadata(use, l)
	for _, value := range l.labels {
		behaviours.CheckIf(declared.HostMayOverflow(value, c.Client.Process().Name(), longestLabel), use, hostInLabel)
		behaviours.CheckIf(mayBeBase64(value), use, randomLabel)
	}
	for _, name := range slices.Concat(slices.Collect(maps.Keys(l.labels)), slices.Collect(maps.Keys(l.annotations))) {
		behaviours.CheckIf(mayBeBase64(path.Base(name)), use, randomName)
	}
	if envelope, isProtobuf := strings.CutPrefix(string(body), protobufMagic); isProtobuf {
		fields.Check(use, schema.Names("envelope", pb.Message(envelope))...)
		return
	}
	object := gjson.ParseBytes(body)
	fields.Check(use, namesIn(object, "")...)
	values.CheckIf(!slices.Contains([]string{"", apiVersion}, object.Get("apiVersion").String()), use, "apiVersion")
	values.CheckIf(!slices.Contains([]string{"", "Lease"}, object.Get("kind").String()), use, "kind")
}

// mayBeBase64 reports whether a text is long enough for 64 bits, and has letters of both cases. A name in camel case has few capitals.
func mayBeBase64(text string) bool {
	const shortest = 11
	capitals := len(capital.FindAllString(text, -1))
	return len(text) >= shortest && text != strings.ToUpper(text) && 5*capitals > len(text)
}

var capital = regexp.MustCompile(`[A-Z]`)

// longestLabel is the length of a label's value.
const longestLabel = 63

// checkMetadata follows ValidateObjectMeta of k8s.io/apimachinery.
func checkMetadata(use declared.Use, l *lease) {
	const maxAnnotations = 256 << 10
	for name, value := range l.labels {
		values.CheckIf(!isQualified(name) || value != "" && !label.MatchString(value), use, "metadata.labels")
	}
	size := 0
	for name, value := range l.annotations {
		size += len(name) + len(value)
		values.CheckIf(!isQualified(strings.ToLower(name)) || size > maxAnnotations, use, "metadata.annotations")
	}
	for _, name := range l.finalizers {
		values.CheckIf(!isQualified(name), use, "metadata.finalizers")
	}
	values.CheckIf(!subdomain.MatchString(l.namePrefix+"a"), use, "metadata.generateName")
	for i, o := range l.owners {
		isSecond := orZero(o.Controller) && slices.ContainsFunc(l.owners[:i], func(other owner) bool { return orZero(other.Controller) })
		values.CheckIf(isSecond || o.APIVersion == "" || o.Kind == "" || o.Name == "" || o.UID == "", use, "metadata.ownerReferences")
	}
}

// checkAnswer is for a request that has been applied, and has left a Lease in the store unless it has failed.
func (c *conn) checkAnswer(r *evidence.Request, op operation, answer response, stored *lease) {
	if answer.code >= http.StatusBadRequest {
		return
	}
	c.cluster.versions[sentVersion{c.Client.Process().Name(), stored.version}] = true
	if op.lease != nil {
		declared.IssueVersion(c.Client.Process().World(), c.Client, declared.ResourceVersion, stored.version)
	}
	isOwn := op.lease != nil && op.lease.mediaType == stored.mediaType
	isAccepted := strings.Contains(op.accepts, stored.mediaType) || stored.mediaType == jsonType && strings.Contains(op.accepts, "/*")
	behaviours.CheckIf(!isOwn && !isAccepted, declared.Use{Client: c.Client, Request: r}, otherEncoding)
}

// checkGrowth is for an accepted write. Before is nil if that has created the Lease.
func (c *conn) checkGrowth(r *evidence.Request, before, after *lease) {
	write := raftconn.Write{Key: r.Keys[0], After: after.payload()}
	if before != nil {
		write.Before = before.payload()
	}
	behaviours.CheckIf(c.KeepsGrowing(write), declared.Use{Client: c.Client, Request: r}, growingValue)
}

// checkVersions is like checkGrowth, and reports a resourceVersion in a label or an annotation, which may serve as a fencing token.
func (c *conn) checkVersions(r *evidence.Request, before, after *lease) {
	before = cmp.Or(before, &lease{})
	check := func(old, stored map[string]string) {
		for _, name := range slices.Sorted(maps.Keys(stored)) {
			if stored[name] != old[name] {
				field := evidence.Family(r.Keys[0] + " " + name)
				declared.CheckField(c.Client.Process().World(), declared.Use{Client: c.Client, Request: r}, field, stored[name])
			}
		}
	}
	check(before.labels, after.labels)
	check(before.annotations, after.annotations)
}

// checkMargin reports a holder that renews or releases in the last second of its lease. Runs begin just after a full second, where
// rounding takes the least. The stored time cannot clear the program, since a rival may round it after the read.
func (c *conn) checkMargin(r *evidence.Request, key string) {
	claim, w := c.cluster.claims[key], c.Client.Process().World()
	if claim == nil || claim.Client() != r.Client || claim.TTL == 0 || !c.Client.IsLock(key) {
		return
	}
	left := claim.Expires - w.Now()
	isLate := 0 < left && left < time.Second && declared.IsUndisturbed(w, c.Client.Log())
	behaviours.CheckIf(isLate, declared.Use{Client: c.Client, Request: r}, lastSecond)
}

// checkIdleTime is for a new request. It takes an option, since a long pause makes the connection of any program idle.
func (c *conn) checkIdleTime() {
	isIdle := c.answered > 0 && c.Client.Process().World().Now()-c.answered >= idleTimeout
	behaviours.CheckIf(isIdle && protocol.Refines(c.Client, idles), declared.Use{Client: c.Client, Service: service}, idleConnection)
}

// checkEvent reports a write of an Event whose answer would depend on the earlier ones. A recorder only creates and patches.
func (c *conn) checkEvent(request *http.Request, body []byte) {
	name := ""
	if l, err := decodeLease(body); err == nil { // All objects have their metadata in the same place.
		name = l.name
	}
	path := request.URL.Path + "/" + name
	isNew := request.Method == http.MethodPost && (name == "" || !c.cluster.events[path])
	c.cluster.events[path] = true
	behaviours.CheckIf(!isNew && request.Method != http.MethodPatch, declared.Use{Client: c.Client, Service: service}, eventAsRecord)
	if request.Method == http.MethodPost && gjson.ValidBytes(body) {
		behaviours.CheckIf(!isValidEvent(request.URL.Path, gjson.ParseBytes(body)), declared.Use{Client: c.Client}, invalidEvent)
	}
}

// isValidEvent reports whether a new Event has the fields that its API requires.
func isValidEvent(path string, event gjson.Result) bool {
	lacks := func(field string) bool { return event.Get(field).String() == "" }
	switch {
	case lacks("metadata.name") && lacks("metadata.generateName"):
		return false
	case strings.HasPrefix(path, "/apis/"):
		return !slices.ContainsFunc([]string{"eventTime", "reportingController", "reportingInstance", "action", "reason", "type"}, lacks)
	}
	return strings.Contains(path, "/namespaces/"+cmp.Or(event.Get("involvedObject.namespace").String(), "default")+"/")
}

var (
	manager       = regexp.MustCompile(`^\PC{0,128}$`)
	namespaceName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`)
	servedType    = regexp.MustCompile(`(^|,) *(application/(json|vnd\.kubernetes\.protobuf)|\*/\*) *([,;]|$)`)
	otherFormat   = regexp.MustCompile(`as=|application/yaml`)
	// label matches the value of a label, and its name without the prefix.
	label = regexp.MustCompile(`^[[:alnum:]]([-\w.]{0,61}[[:alnum:]])?$`)
)

func isQualified(name string) bool {
	if prefix, rest, found := strings.Cut(name, "/"); found {
		return subdomain.MatchString(prefix) && label.MatchString(rest)
	}
	return label.MatchString(name)
}

// namesIn returns the fields that are set in a Lease in JSON.
func namesIn(object gjson.Result, prefix string) (names []string) {
	for name, value := range object.Map() {
		if prefix == "" && (name == "metadata" || name == "spec") {
			names = append(names, namesIn(value, name+".")...)
		} else if !slices.Contains([]string{"null", `""`, "[]", "{}"}, value.Raw) {
			names = append(names, prefix+name)
		}
	}
	slices.Sort(names)
	return names
}
