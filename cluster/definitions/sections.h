// Readers for the sections of a definitions file. Private to the import.
#pragma once

#include <string>

#include "cluster/definitions/import.h"
#include "cluster/definitions/object_reader.h"

namespace warren::cluster {

// Each function appends the steps for its object, or errors, to `import`.
void ReadVhost(ObjectReader& from, const ImportOptions& options, Import* import);
void ReadUser(ObjectReader& from, const ImportOptions& options, Import* import);
void ReadPermission(ObjectReader& from, const ImportOptions& options, Import* import);
void ReadTopicPermission(ObjectReader& from, const ImportOptions& options, Import* import);
void ReadParameter(ObjectReader& from, const ImportOptions& options, Import* import);
void ReadGlobalParameter(ObjectReader& from, const ImportOptions& options, Import* import);
void ReadPolicy(ObjectReader& from, const ImportOptions& options, Import* import);
void ReadExchange(ObjectReader& from, const ImportOptions& options, Import* import);
void ReadQueue(ObjectReader& from, const ImportOptions& options, Import* import);
void ReadBinding(ObjectReader& from, const ImportOptions& options, Import* import);

void ReadVhostLimits(ObjectReader& value, std::string vhost, Import* import);

// Returns the vhost of the object or of the options. Reports an error if neither is set.
std::string VhostOf(ObjectReader& from, const ImportOptions& options);
// Returns "quorum" for "rabbit_quorum_queue", which some exports contain, and so on.
std::string ShortTypeName(const std::string& name);
void AddStep(const ObjectReader& from, Step step, Import* import);

}  // namespace warren::cluster
