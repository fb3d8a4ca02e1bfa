#pragma once
// A short form of the usual check after a step that returns a Status.

#include "base/common/status.h"

/// Returns from the calling function if the expression's Status is an error.
#define CAIRN_RETURN_IF_ERROR(expression)                              \
  if (::cairn::Status step_status = (expression); !step_status.ok()) { \
    return step_status;                                                \
  }                                                                    \
  static_assert(true)
