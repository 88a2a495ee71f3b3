package kubernetes

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/pb"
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

func (c *conn) checkInput(r *evidence.Request, request *http.Request, body []byte) {
	use := declared.Use{Client: c.Client, Request: r}
	parameters.Check(use, slices.Sorted(maps.Keys(request.URL.Query()))...)
	if envelope, isProtobuf := strings.CutPrefix(string(body), protobufMagic); isProtobuf {
		fields.Check(use, schema.Names("envelope", pb.Message(envelope))...)
	} else {
		fields.Check(use, namesIn(gjson.ParseBytes(body), "")...)
	}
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
