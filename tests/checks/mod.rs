//! Each check catches a store that breaks it, and passes one that does not.
